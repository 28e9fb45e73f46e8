FROM schism/base:bookworm
COPY . /app
