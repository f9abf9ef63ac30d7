# A Python function in a container image. The tests run this entry point without Docker, and do
# not build the image. To build it for arm64, run these commands in solotick's repository:
#
#   make layer
#   docker build --platform linux/arm64 --provenance=false --build-context layer=dist/layer/arm64 examples/image
#
# Give the function solotick's policy. Also set AWS_LAMBDA_EXEC_WRAPPER=/opt/solotick in its
# configuration, because the observer cannot look inside an image.
FROM python:3.13-slim
RUN pip install --no-cache-dir awslambdaric
# Lambda runs the files as another user, whom a strict umask would exclude.
COPY --chmod=755 --from=layer . /opt/
COPY --chmod=755 app.py /var/task/
WORKDIR /var/task
ENV PYTHONPATH=/opt/python
# Without /opt/solotick in first place, the function runs without the lock.
ENTRYPOINT ["/opt/solotick", "python", "-m", "awslambdaric"]
CMD ["app.handler"]
