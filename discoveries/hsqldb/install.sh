#!/bin/sh
# Unpacks Debian's HSQLDB and compiles Store.java. The result goes into node_modules, which Git ignores.
set -e
mkdir -p node_modules/java
cd node_modules/java
apt-get download libhsqldb-java
dpkg -x libhsqldb-java_*.deb .
cp usr/share/java/hsqldb.jar .
javac -d . ../../Store.java
