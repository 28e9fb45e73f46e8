# Adds a container that holds the test template. A real project would copy the commands into its image.
services:
  tester:
    build: .
    volumes: ["./template:/opt/antithesis/test/v1/shop:ro"]
    depends_on: [api, worker]
    command:
      - sh
      - -c
      - |
        until curl -sf http://api:3000/health; do sleep 1; done
        echo '{"antithesis_setup": {"status": "complete"}}' >> "$$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"
        sleep infinity
