# `sam build` runs the target that is named after the function's logical ID.
# GOARCH must match Architectures in template.yaml.
# Lambda runs the executable as another user, so it needs chmod.
.PHONY: build-Refill
build-Refill:
	CGO_ENABLED=0 GOOS=linux GOARCH=amd64 go build -trimpath -buildvcs=false -tags lambda.norpc -ldflags=-s -o "$${ARTIFACTS_DIR:?run make deploy}/bootstrap" ./refill
	chmod 755 "$$ARTIFACTS_DIR/bootstrap"

# This target deletes the built functions, even after Ctrl-C, so that a later `sam deploy` fails
# instead of deploying old code.
.PHONY: deploy
deploy:
	trap 'rm -rf .aws-sam/build/*/' EXIT; \
	trap 'exit 1' HUP INT TERM; \
	sam build && sam deploy
