#!/bin/sh
# The chart's hooks run this in the image: `check` before Helm changes anything, and `apply` afterwards.
#
# BROKERS and WORKERS: the pods' host names. WAIT_SECONDS: how long they may take to become ready.
set -u
folder=/etc/troupe/topology
file=$folder/topology.toml
export TROUPE_COMMAND_CONFIG=/tmp/client.properties

# Prints $said, and the entries whose lines it names.
show() {
  printf '%s\n' "$said"
  for line in $(printf '%s\n' "$said" | sed -n 's/.* at line \([0-9]*\).*topology\.toml.*/\1/p' | sort -nu); do
    printf 'line %s: %s\n' "$line" "$(sed -n "${line}s/^ *//p" $file | cut -c 1-200)"
  done
}

write_client_properties() {
  cat $folder/client.properties
  if [ -n "${SASL_USER:-}" ]; then
    # The properties file and JAAS each remove one level of escapes.
    password=$(tr -d '\r' < /etc/troupe/sasl/password | sed 's/\\/\\\\\\\\/g; s/"/\\\\"/g')
    printf 'sasl.jaas.config=LoginModule required username="%s" password="%s";\n' "$SASL_USER" "$password"
  fi
  # ca.crt may be missing, or be the authority of the clients alone.
  [ ! -e /etc/troupe/tls/tls.crt ] || awk 1 /etc/troupe/tls/*.crt > /tmp/trusted.pem
}

# await HOST COMMAND...
await() {
  host=$1
  shift
  until answer=$("$@" 2>&1); do
    if [ "$(date +%s)" -ge "$deadline" ]; then
      printf 'The topology was not applied, because %s is not ready after %s s (topology.waitSeconds):\n%s\n' \
        "$host" "$WAIT_SECONDS" "$answer"
      exit 1
    fi
    sleep 2
  done
}

await_pods() {
  for pod in $BROKERS $WORKERS; do
    await "$pod" timeout 10 wget -q -Y off -O /dev/null --header 'Host: localhost' "http://$pod:9644/health/caught-up"
  done
  for pod in $BROKERS; do # during a rollout, a pod may still have its former security settings
    await "$pod" troupe topic list --server "$pod:9092"
  done
}

apply() {
  troupe apply $file --server "${BROKERS%% *}:9092" --revoke "$@" 2>&1
}

if [ "$1" = check ]; then
  said=$(troupe topology draw $file 2>&1 > /dev/null) || { show; exit 2; }
  exit 0
fi
shift
write_client_properties > $TROUPE_COMMAND_CONFIG
deadline=$(($(date +%s) + WAIT_SECONDS))
shown=
# In a rollout, the restart of each pod can interrupt one attempt. Status 2 is a mistake in the topology.
for _ in $BROKERS $WORKERS last; do
  await_pods
  said=$(apply --dry-run --check-permissions) && said=$(apply "$@")
  status=$?
  [ "$said" = "$shown" ] || show
  shown=$said
  [ $status -eq 1 ] || break
done
case $said in
  *'discards data; confirm it'*) echo 'To confirm it, upgrade with --set topology.allowDataLoss=true.' ;;
esac
exit "$status"
