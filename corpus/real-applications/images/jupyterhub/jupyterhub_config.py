c.JupyterHub.db_url = 'postgresql+psycopg2://app:not-a-secret@db/app'
c.JupyterHub.authenticator_class = 'dummy'
c.JupyterHub.spawner_class = 'simple'
c.JupyterHub.services = [{'name': 'tester', 'api_token': 'not-a-secret-token'}]
c.JupyterHub.load_roles = [{'name': 'admin', 'services': ['tester']}]
