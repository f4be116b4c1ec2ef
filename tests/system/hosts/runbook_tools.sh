# shellcheck shell=bash
# What the runbooks use to reach a machine and its service, for the hosts of machines.py. The folder $HOSTS/NAME has a host's files.

ssh() {
  local files=$HOSTS/${1#root@}
  HOST=$files env -u TROUPE_COMMAND_CONFIG nsenter -n -m -u -t "$(cat "$files/holder")" bash -ec "${*:2}"
}

scp() {
  local target=${*: -1}
  target=${target#root@}
  cp "${@:1:$#-1}" "$HOSTS/${target/:/}"
}

hostnamectl() { hostname "$2"; }

# Like the package's unit, a start waits until the node is ready, unless it has --no-block.
systemctl() {
  if [[ $1 != start && -e $HOST/pid ]]; then
    kill -s "$([[ $1 == kill ]] && echo KILL || echo TERM)" "$(cat "$HOST/pid")"
    while [[ -e $HOST/pid ]]; do sleep 0.1; done
  fi
  [[ $1 == *start ]] || return 0
  : > "$HOST/log"
  (
    troupe node /etc/troupe/troupe.toml &
    echo $! > "$HOST/pid"
    wait
    rm "$HOST/pid"
  ) < /dev/null >> "$HOST/log" 2>&1 &
  until [[ $2 == --no-block ]] || grep -q 'node: ready' "$HOST/log"; do
    kill -0 $!
    sleep 0.1
  done
}

export -f hostnamectl systemctl
