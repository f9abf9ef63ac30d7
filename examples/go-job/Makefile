# This target deletes the executable afterward, even after Ctrl-C, so that a later `sam deploy` fails
# instead of deploying old code.
# GOARCH must match Architectures in template.yaml.
# Lambda runs the executable as another user, so it needs chmod.
.PHONY: deploy
deploy:
	trap 'rm -rf dist/refill' EXIT; \
	trap 'exit 1' HUP INT TERM; \
	CGO_ENABLED=0 GOOS=linux GOARCH=amd64 go build -trimpath -buildvcs=false -tags lambda.norpc -ldflags=-s -o dist/refill/bootstrap ./refill && \
	chmod 755 dist/refill/bootstrap && \
	sam deploy --template-file template.yaml
