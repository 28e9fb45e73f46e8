set -e
[ -f /etc/mediawiki/LocalSettings.php ] || php /usr/share/mediawiki/maintenance/run.php install --confpath /etc/mediawiki \
  --dbserver db --dbname app --dbuser app --dbpass not-a-secret --server http://web --scriptpath /mediawiki --pass not-a-secret-1 Demo Admin
. /etc/apache2/envvars; mkdir -p /run/apache2; rm -f /run/apache2/*.pid
exec apache2 -DFOREGROUND
