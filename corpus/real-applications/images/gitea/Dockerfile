FROM schism-real/gitea-download
RUN useradd -m git && install -d -o git /data
USER git
ENV GITEA_WORK_DIR=/data USER=git
EXPOSE 3000
