# The installations of docs/start/installing.md with npm 12, pnpm, Yarn 4, Bun and uv, and the errors of those that cannot work.

packed
quietly npm install --prefix "$work/tools" npm@12 pnpm@12 @yarnpkg/cli-dist@4 bun@1
quietly python3 -m pip install --target "$work/tools/python" uv
YARN_NPM_REGISTRY_SERVER=$(npm config get registry)
export YARN_NPM_REGISTRY_SERVER YARN_ENABLE_TELEMETRY=0 YARN_GLOBAL_FOLDER="$work/yarn" UV_NATIVE_TLS=1 UV_PYTHON_DOWNLOADS=never
export PATH="$work/tools/node_modules/.bin:$work/tools/python/bin:$PATH"

# check_project MANAGER ARGUMENT…: installs kq in a new project, whose scripts use the command and the test broker.
check_project() {
  cd "$(mktemp -d "$work/my project.XXXX")"
  echo '{ "name": "app", "scripts": { "topics": "kq run --topic orders -- kq topic list -o name", "broker": "node broker.mjs" } }' >package.json
  echo 'import { startBroker } from "kq/testing"; await (await startBroker()).stop();' >broker.mjs
  quietly "$@" || return 0
  expect "the command after $*" orders "$(output "$1" run topics 2>&1 | tail -n 1)"
  succeeds "the test broker after $*" "$1" run broker
}
check_project npm install "$package"
check_project pnpm add "$package"
check_project yarn add "kq@file:$package"
(export YARN_NODE_LINKER=node-modules && check_project yarn add "kq@file:$package")
check_project bun add "$package"
check_project npm install --allow-git=all "git+file://$common/clone"

git clone --quiet --config core.autocrlf=true "$root" "$work/clone"
cd "$work/clone"
quietly npm install -g --prefix "$work/unbuilt" --install-links --ignore-scripts .
expect "the error after --ignore-scripts" 1 "$("$work/unbuilt/bin/kq" version 2>&1 | grep -c 'without --ignore-scripts')"
quietly npm install -g --prefix "$work/prefix" --install-links .
succeeds "the README's installation, with core.autocrlf" "$work/prefix/bin/kq" version

made wheel
cd "$work"
echo 'def test_broker(kq_broker): assert kq_broker.bootstrap_servers' >test_broker.py
succeeds "uv run" uv run --with "$package" --with pytest pytest test_broker.py
succeeds uvx uvx --from "$package" kq version
