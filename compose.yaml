# Amazon's DynamoDB Local, for `make integration-dynamodb-local`. It comes under
# Amazon's terms, and we have not run it.
services:
  dynamodb:
    image: amazon/dynamodb-local:2.6.1
    command: -jar DynamoDBLocal.jar -sharedDb -inMemory -disableTelemetry
    ports: ["127.0.0.1:8000:8000"]
    healthcheck: # any answer will do, also that the request is not signed
      test: curl -s -o /dev/null http://localhost:8000
      interval: 1s
      retries: 60
