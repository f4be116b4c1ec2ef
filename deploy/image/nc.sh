#!/bin/sh
# BusyBox's nc, and the -z that health checks use: it only tests whether the port accepts connections.
case " $* " in
  *" -z"* | *" -"[vn4]z*) ;;
  *) exec busybox nc "$@" ;;
esac
seconds=10
while getopts zvn4w: flag; do
  case $flag in
    w) seconds=$OPTARG ;;
    \?) exit 1 ;;
    *) ;;
  esac
done
shift $((OPTIND - 1))
exec busybox nc -w "$seconds" "$1" "$2" -e /bin/true
