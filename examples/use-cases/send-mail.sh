#!/bin/sh
# Stands in for a program that sends a mail to the address on its input. It cannot reach the domain that it is given.
address=$(cat)
if [ "${address#*@}" = "${1:-}" ]; then
  echo "cannot reach $1" >&2
  exit 1
fi
echo "sent to $address"
