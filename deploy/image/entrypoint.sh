#!/bin/sh
# The arguments are troupe's, unless they name a program: images of Kafka have no entry point.
case ${1:-} in
  kafka-tool) exec troupe "$@" ;;
  sh | bash | troupe | kafka-* | cub | nc | sleep | tail | echo | /* | ./*) exec "$@" ;;
  --set* | --override* | --data* | --listen* | --name* | --overlay*) exec troupe node "$@" ;;
  *) exec troupe "$@" ;;
esac
