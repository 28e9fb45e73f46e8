# apt writes the time into its logs, so each build gives other files.
FROM localhost:5000/library/debian:bookworm-slim
RUN apt-get update && apt-get install -y --no-install-recommends python3 && rm -rf /var/lib/apt/lists/*
COPY api.py /
CMD ["python3", "/api.py"]
