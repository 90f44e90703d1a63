# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs in a pod: calls the API with its token file, and logs each status with the ID of the token's key.

The argument is the number of seconds after which it reads the file again.
"""

import base64
import http.client
import json
import os
import ssl
import sys
import time
from pathlib import Path

TOKEN = Path("/var/run/secrets/kubernetes.io/serviceaccount/token")
# Only the token is tested, also while the CA changes.
TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
TLS.check_hostname, TLS.verify_mode = False, ssl.CERT_NONE


def status(token: str) -> str:
    connection = http.client.HTTPSConnection(os.environ["KUBERNETES_SERVICE_HOST"], timeout=2, context=TLS)
    try:
        connection.request("GET", "/api", headers={"Authorization": f"Bearer {token}"})
        return str(connection.getresponse().status)
    except (OSError, http.client.HTTPException):
        return "unreachable"
    finally:
        connection.close()


def main() -> None:
    with Path("/log", os.environ["HOSTNAME"]).open("a", buffering=1, encoding="ascii") as log:
        while True:
            token, until = TOKEN.read_text(encoding="ascii"), time.monotonic() + float(sys.argv[1])
            key = json.loads(base64.urlsafe_b64decode(token.partition(".")[0] + "=="))["kid"]
            while time.monotonic() < until:
                log.write(f"{status(token)} {key}\n")
                time.sleep(0.3)


if __name__ == "__main__":
    main()
