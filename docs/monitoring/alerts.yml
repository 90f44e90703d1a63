# SPDX-License-Identifier: GPL-3.0-or-later
# Alerts on the metrics of kubeops.cluster, for rule_files in prometheus.yml. See docs/monitoring.md.
#
# They expect backups and checks to run every day. Only critical alerts need immediate action. last_over_time(...[1h])
# keeps an alert's state while a node or its exporter restarts.
---
groups:
  - name: kubeops.cluster
    rules:
      # Short-lived certificates are renewed shortly before they expire. Their verdict is ok until renewal is overdue.
      - alert: KubeopsCertificateExpiry
        expr: |-
          min by (cluster, host) (
            last_over_time(kubeops_certificate_not_after_timestamp_seconds[1h])
            and last_over_time(kubeops_certificate_verdict[1h]) > 0
          ) - time() < 2 * 86400
        labels:
          severity: critical
        annotations:
          summary: >-
            Cluster {{ $labels.cluster }}, host {{ $labels.host }}: a certificate
            {{ if gt $value 0.0 }}expires in {{ humanizeDuration $value }}{{ else }}has expired{{ end }}
          description: >-
            Run "ansible-playbook -i hosts.yml kubeops.cluster.{{ if gt $value 0.0 }}renew{{ else }}recover{{ end }}_certificates".
            Then run "ansible-playbook -i hosts.yml kubeops.cluster.check_certificates": it resolves this alert, or says
            what is left to do.
          runbook: docs/certificates.md

      - alert: KubeopsCertificateProblem
        expr: count by (cluster, host) (last_over_time(kubeops_certificate_verdict[1h]) > 0)
        labels:
          severity: warning
        annotations:
          summary: >-
            Cluster {{ $labels.cluster }}, host {{ $labels.host }}: certificates and keys that expire soon or are
            invalid: {{ $value }}
          description: >-
            Run "ansible-playbook -i hosts.yml kubeops.cluster.check_certificates". Below each problem, it prints the fix.
            Run it again after the fix, to resolve this alert.
          runbook: docs/certificates.md#check

      - alert: KubeopsCertificatesNotChecked
        expr: |-
          count by (cluster) (
            time() - last_over_time(kubeops_certificate_checked_timestamp_seconds[1h]) > 2 * 86400
          )
        labels:
          severity: warning
        annotations:
          summary: >-
            Cluster {{ $labels.cluster }}: hosts whose certificates were not checked for two days: {{ $value }}
          description: >-
            Run "ansible-playbook -i hosts.yml kubeops.cluster.check_certificates". At the end, it names the hosts that it
            cannot check, and why. If it works, find out why its schedule does not run it.
          runbook: docs/monitoring.md#run-the-checks-every-day

      # Only the host that took a snapshot exports its metric. While that host is down, its last value counts for a day,
      # until the next backup is due.
      - alert: KubeopsEtcdBackupOld
        expr: |-
          time() - max by (cluster) (
            last_over_time(kubeops_etcd_backup_last_success_timestamp_seconds[1d])
          ) > 2 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: >-
            Cluster {{ $labels.cluster }}: the last good backup of etcd is {{ humanizeDuration $value }} old
          description: >-
            Run "ansible-playbook -i hosts.yml kubeops.cluster.backup_etcd -e etcd_backup_schedule=daily". If it fails, it
            says why: a snapshot that was not verified, or not copied to every target, does not count. If it works,
            find out why its schedule does not run it.
          runbook: docs/etcd.md#if-a-backup-fails

      # A run that changes the cluster leaves its number of changes until the next check. So two checks must agree.
      - alert: KubeopsDrift
        expr: sum by (cluster) (last_over_time(kubeops_drift_changes[1h])) > 0
        for: 26h
        labels:
          severity: warning
        annotations:
          summary: >-
            Cluster {{ $labels.cluster }}: differences from the inventory: {{ $value }}
          description: >-
            Run "ansible-playbook -i hosts.yml kubeops.cluster.create_cluster --check --diff" to see them. Then correct the
            inventory, or run it without --check. The next daily check resolves this alert.
          runbook: docs/plans.md#report-drift

      - alert: KubeopsDriftNotChecked
        expr: |-
          time() - max by (cluster) (
            last_over_time(kubeops_drift_checked_timestamp_seconds[1h])
          ) > 2 * 86400
        labels:
          severity: warning
        annotations:
          summary: >-
            Cluster {{ $labels.cluster }}: not compared with its inventory for {{ humanizeDuration $value }}
          description: >-
            Run the daily check for drift by hand, and read why it fails. If the cluster is gone, remove the file that
            kubeops_metrics names on the controller.
          runbook: docs/plans.md#report-drift

      - alert: KubeopsCheckFailed
        expr: max by (cluster, check) (last_over_time(kubeops_check_status[1h])) == 3
        labels:
          severity: warning
        annotations:
          summary: >-
            Cluster {{ $labels.cluster }}: the last regular check found an error ({{ $labels.check }})
          description: >-
            Run "ansible-playbook -i hosts.yml kubeops.cluster.check_cluster". Below each error, it prints the fix. Run it
            again after the fix, to resolve this alert.
          runbook: docs/troubleshooting.md#check-every-week

      - alert: KubeopsClusterNotChecked
        expr: |-
          time() - max by (cluster) (
            last_over_time(kubeops_check_timestamp_seconds[1h])
          ) > 8 * 86400
        labels:
          severity: warning
        annotations:
          summary: >-
            Cluster {{ $labels.cluster }}: the last regular check is {{ humanizeDuration $value }} old
          description: >-
            Run "ansible-playbook -i hosts.yml kubeops.cluster.check_cluster". If it works, find out why its schedule does
            not run it. If the cluster is gone, remove the file that kubeops_metrics names on the controller.
          runbook: docs/troubleshooting.md#check-every-week

      # Without this alert, a missing metric would silently resolve the other alerts.
      - alert: KubeopsMetricsMissing
        expr: |-
          label_replace(
            group by (cluster, __name__) (last_over_time(
              {__name__=~"kubeops_(certificate_checked|etcd_backup_last|drift_checked|check)_timestamp_seconds",cluster!=""}[2d]
            ))
            unless on (cluster, __name__)
            {__name__=~"kubeops_(certificate_checked|etcd_backup_last|drift_checked|check)_timestamp_seconds",cluster!=""},
            "metric", "$1", "__name__", "(.+)"
          )
        for: 6h
        labels:
          severity: warning
        annotations:
          summary: >-
            Cluster {{ $labels.cluster }}: no host exports {{ $labels.metric }} any more
          description: >-
            See whether the node exporters run, with the directory of the metrics in --collector.textfile.directory. Then
            run the backup or check that writes this metric. If the cluster was removed, there is nothing to do: this
            alert ends two days after the metric did.
          runbook: docs/monitoring.md#if-metrics-are-missing

  # These use the metrics of the node exporter and of etcd, with the default thresholds of check_cluster.
  - name: kubeops.cluster.load
    rules:
      - alert: KubeopsNodeCpuHigh
        expr: 100 * (1 - avg by (cluster, instance) (rate(node_cpu_seconds_total{mode="idle"}[5m]))) > 80
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ if $labels.cluster }}Cluster {{ $labels.cluster }}: {{ end }}CPU usage of {{ $labels.instance }} is
            {{ printf "%.0f" $value }} %
          description: >-
            Find the busy processes with "kubectl top pods --all-namespaces --sort-by=cpu", or with top on the node. Move
            pods to other nodes, or add CPUs.
          runbook: docs/troubleshooting.md#check-every-week

      - alert: KubeopsEtcdWritesSlow
        expr: |-
          1000 * histogram_quantile(
            0.99, sum by (cluster, instance, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m]))
          ) > 200
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ if $labels.cluster }}Cluster {{ $labels.cluster }}: {{ end }}1 % of the disk writes of etcd on
            {{ $labels.instance }} take over {{ printf "%.0f" $value }} ms
          description: >-
            Slow writes delay every change in the cluster, and cause leader elections. Stop other writers on etcd's disk,
            or move etcd to a faster, dedicated disk.
          runbook: docs/troubleshooting.md#check-every-week
