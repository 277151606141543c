"""The `kq` command: runs kq.js on the Deno of the `deno` package, or on the one in KQ_DENO."""

import os
import sys

from deno import find_deno_bin

_LAUNCH = 'kq_deno=$1 kq_program=$2; shift 2; . "${kq_program%/*}/launch.sh"'


def command_line(*arguments: str, name: str = "kq") -> list[str]:
    """The words that start kq. Under a name such as kafka-topics.sh, kq runs that script."""
    if os.name != "posix":
        raise OSError("kq does not run on Windows; use WSL")
    deno = os.environ.get("KQ_DENO") or find_deno_bin()
    program = os.path.join(os.path.dirname(__file__), "kq.js")
    return ["/bin/sh", "-c", _LAUNCH, name, deno, program, *arguments]


def main() -> None:
    os.execv("/bin/sh", command_line(*sys.argv[1:], name=sys.argv[0]))
