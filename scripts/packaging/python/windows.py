"""Does on Windows what launch.sh does on other systems."""

import json
import os
import re
import signal
import subprocess
from pathlib import Path

SETTINGS = json.loads(Path(__file__).with_name("launch.json").read_bytes())


def environment(runs_application: bool = False) -> dict[str, str]:
    """The variables for Deno. Commands that kq runs get the caller's values back."""
    env = dict(os.environ)

    def change(name: str, value: str) -> None:
        env[f"KQ_CALLER_{name}"] = f"={env.pop(name)}" if name in env else ""
        if value:
            env[name] = value

    for name in SETTINGS["hidden"] + ([] if runs_application else SETTINGS["applicationVariables"]):
        if name in env:
            change(name, "")
    if "NODE_OPTIONS" in env:
        change("NODE_OPTIONS", re.sub(r'"?--inspect\S*', "", env["NODE_OPTIONS"]))
    change("DENO_V8_FLAGS", ",".join(filter(None, [SETTINGS["v8Flags"], env.get("DENO_V8_FLAGS")])))
    change("DENO_NO_UPDATE_CHECK", "1")
    return env


def run(words: list[str]) -> int:
    """Runs kq, and returns its exit code. The console sends Ctrl-C to kq too."""
    signal.signal(signal.SIGINT, lambda *_: None)
    return subprocess.call(words, env=environment(("streams", "run") in zip(words, words[1:])))
