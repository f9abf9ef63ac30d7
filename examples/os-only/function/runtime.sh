#!/bin/sh
# A Lambda runtime client in shell. It needs no solotick code, because the wrapper passes on a
# scheduled event only while it holds the lock.
set -eu
api=http://$AWS_LAMBDA_RUNTIME_API/2018-06-01/runtime/invocation
event=$(mktemp)
while :; do
	id=$(curl -fsS -o "$event" -w '%header{lambda-runtime-aws-request-id}' "$api/next")
	echo "handling $(cat "$event")"
	curl -fsS -o /dev/null -d '"reported"' "$api/$id/response"
done
