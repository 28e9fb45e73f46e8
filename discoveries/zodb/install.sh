#!/bin/sh
# Unpacks ZODB from conda-forge, and its compiled dependencies from Debian 12. It needs micromamba.
# The result goes into node_modules, which Git ignores.
set -e
rm -rf node_modules/python
mkdir -p node_modules/python/download
cd node_modules/python/download
apt-get download python3-btrees python3-persistent python3-transaction python3-zc.lockfile python3-zodbpickle python3-zope.interface
for package in *.deb; do dpkg -x "$package" debian; done
# A package that is named by its address comes without its dependencies.
locate() { micromamba search --json --channel conda-forge "$1" | grep -om1 'http[^"]*\.conda'; }
micromamba create --yes --quiet --prefix "$PWD/conda" "$(locate zodb=6.2)" "$(locate zconfig=4.3)"
cp -r debian/usr/lib/python3/dist-packages/* conda/lib/python3.??/site-packages/Z* ..
cd .. && rm -r download
