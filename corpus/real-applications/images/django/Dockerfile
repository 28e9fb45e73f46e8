FROM schism/base:sid
RUN export DEBIAN_FRONTEND=noninteractive && apt-get update && apt-get install -y --no-install-recommends python3-django-allauth python3-psycopg python3-jwt python3-cryptography python3-requests gunicorn && rm -rf /var/lib/apt/lists/*
WORKDIR /app
COPY settings.py urls.py ./
ENV DJANGO_SETTINGS_MODULE=settings PYTHONPATH=/app
EXPOSE 8000
CMD ["sh", "-c", "django-admin migrate -v0 && exec gunicorn --preload -w 2 -b 0.0.0.0:8000 'django.core.wsgi:get_wsgi_application()'"]
