#!/bin/sh
# The arguments are troupe's, unless they name a shell or a path: images of Kafka have no entry point.
case ${1:-} in
  sh | bash | /*) exec "$@" ;;
  *) exec troupe "$@" ;;
esac
