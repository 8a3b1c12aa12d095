"""Runs a script of `tests/console` against a server, and does what it asks for with `please`."""

import os
import secrets
import subprocess
from pathlib import Path

SCRIPTS = Path(__file__).resolve().parents[2] / "console"


def run_as_administrator(name, store, actions, **variables):
    """`actions` maps each request of the script to a function. The script limits its own time."""
    password = secrets.token_hex(16)
    store.user("anna", "administrator", password=password)
    environment = {
        "PICTURES": store.folder,
        **os.environ,
        "SCRIPT": name,
        "CONSOLE": f"http://127.0.0.1:{store.management}",
        "USER_NAME": "anna",
        "USER_PASSWORD": password,
        **variables,
    }
    output = ""
    with subprocess.Popen(
        ["node", "--test-reporter=tap", SCRIPTS / f"{name}.mjs"],
        cwd=store.folder,
        env=environment,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    ) as script:
        try:
            for line in script.stdout:
                output += line
                if line.startswith("please: "):
                    actions[line.removeprefix("please: ").strip()]()
                    print("done", file=script.stdin, flush=True)
        except BaseException:
            script.terminate()
            raise
    assert script.returncode == 0 and "# pass 1" in output, output
