"""Alerts by mail, set up in the console and sent to a real SMTP server. `MAILPIT` names the binary."""

import os
import socket
import subprocess
import tempfile
import unittest
from pathlib import Path

from target_case import SECRET, certificate, free_port, wait, write

# isort: split
from console_script import run_as_administrator
from store import Request, Store, Wire

USER = "coffer"


class Mailpit:
    """It requires STARTTLS and a login, and keeps its messages across restarts."""

    def __init__(self, binary, folder):
        self.folder, self.smtp, self.http, self.process = folder, free_port(), free_port(), None
        # The mail client rejects the certificate of an authority as that of a server.
        self.certificate, key = certificate(folder, "mailpit", "basicConstraints=critical,CA:FALSE")
        self.command = [
            binary,
            f"--smtp=127.0.0.1:{self.smtp}",
            f"--listen=127.0.0.1:{self.http}",
            f"--database={folder}/mailpit.db",
            f"--smtp-tls-cert={self.certificate}",
            f"--smtp-tls-key={key}",
            "--smtp-require-starttls",
            f"--smtp-auth-file={write(folder, 'logins', f'{USER}:{SECRET}')}",
            r"--smtp-allowed-recipients=@example\.com$",
            # These two would contact other machines.
            "--disable-version-check",
            "--smtp-disable-rdns",
        ]

    def start(self):
        log = Path(self.folder, "mailpit.log")
        with log.open("ab") as output:
            self.process = subprocess.Popen(
                self.command, env={}, stdin=subprocess.DEVNULL, stdout=output, stderr=output
            )

        def is_ready():
            assert self.process.poll() is None, f"Mailpit has ended:\n{log.read_text()}"
            try:
                socket.create_connection(("127.0.0.1", self.smtp)).close()
                return Wire(self.http, Request("GET", "/readyz")).answer().status == 200
            except OSError:
                return False

        wait("Mailpit is ready", is_ready)

    def stop(self):
        if self.process:
            self.process.terminate()
            self.process.wait()

    def environment(self):
        """The variables of a server that sends its mail here."""
        password_file = write(self.folder, "password", SECRET)
        os.chmod(password_file, 0o600)
        return {
            "COFFER_MAIL_HOST": "127.0.0.1",
            "COFFER_MAIL_PORT": str(self.smtp),
            "COFFER_MAIL_FROM": "Coffer <coffer@example.com>",
            "COFFER_MAIL_USER": USER,
            "COFFER_MAIL_PASSWORD_FILE": password_file,
            "SSL_CERT_FILE": self.certificate,
        }


class Browser(unittest.TestCase):
    def test_recipients_and_an_outage(self):
        relay = Mailpit(os.environ["MAILPIT"], self.enterContext(tempfile.TemporaryDirectory()))
        self.addCleanup(relay.stop)
        relay.start()
        store = Store(environment=relay.environment())
        self.addCleanup(store.remove)
        self.addCleanup(store.check_log)
        actions = {"stop the relay": relay.stop, "start the relay": relay.start}
        run_as_administrator("mail", store, actions, MAILPIT_URL=f"http://127.0.0.1:{relay.http}")
        self.assertNotIn(SECRET, Path(store.folder, "log").read_text())


if __name__ == "__main__":
    unittest.main()
