FROM schism-real/jupyterhub-download
WORKDIR /srv
COPY jupyterhub_config.py ./
RUN jupyterhub --version
EXPOSE 8000
CMD ["jupyterhub"]
