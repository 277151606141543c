# pip for Windows installs the wheel in a virtual environment, with pytest and confluent-kafka.

quietly in_cmd 'python -m venv env'
# conda-forge has no Python 3.15 for Windows yet.
quietly in_cmd "env\\Scripts\\pip install --ignore-requires-python --no-compile D:\\packages\\$(basename "$drive"/packages/*.whl) pytest confluent-kafka"
cp "$root/examples/testing/test_orders.py" .
succeeds pytest in_cmd 'env\Scripts\pytest -W error test_orders.py'
expect "kq run" orders "$(output in_cmd 'env\Scripts\kq run --topic orders -- env\Scripts\kq topic list -o name')"

start_server broker win 'env\Scripts\kq.exe' broker start
quietly in_cmd 'echo pear| env\Scripts\kq produce orders'
expect "a pipe of cmd.exe" pear "$(records orders | xargs)"
expect "Ctrl-C through the launcher" 130 "$(ctrl_c broker)"
succeeds "a clean shutdown" test -e kq-data/.kafka_cleanshutdown
