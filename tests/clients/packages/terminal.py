"""Runs a command that asks for confirmation, and changes the store while it waits."""

import os
import pty
import subprocess

from store import COFFER, ROOT


def confirmed(store, line, meanwhile=lambda: None, code=0):
    """Runs a command in a terminal, and calls `meanwhile` before it answers the question."""
    keyboard, terminal = pty.openpty()
    environment = {
        "COFFER_ENDPOINT": f"http://127.0.0.1:{store.management}",
        "COFFER_ACCESS_KEY": ROOT.access,
        "COFFER_SECRET_KEY": ROOT.secret,
    }
    streams = {"stdin": terminal, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    with subprocess.Popen([COFFER, *line.split()], env=environment, **streams) as process:
        try:
            output = b""
            while b"[y/N]" not in output:
                piece = process.stdout.read1()
                assert piece, output
                output += piece
            meanwhile()
            os.write(keyboard, b"y\n")
            output += process.communicate(timeout=120)[0]
        finally:
            process.kill()
            os.close(keyboard)
            os.close(terminal)
    assert process.returncode == code, output.decode()
    return output.decode()
