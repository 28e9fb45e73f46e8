# Runs in a node's jail.
# save: copies the data to /copy. restore: puts the copy in the place of the data.
# compare: prints how many files differ in kind, size or time. Contents are not read: a sparse file may have terabytes.

set -e
list() { find "$1" -ignore_readdir_race ! -type d ! -name '.schism-*' -printf '%P\t%y %s %T@\0'; }
case $1 in
  save) find /copy -mindepth 1 -delete && cp -a --reflink=auto /data/. /copy/ ;;
  restore) find /data -mindepth 1 -delete && cp -a --reflink=auto /copy/. /data/ ;;
  compare) { list /copy; list /data; } | sort -z | uniq -zu | cut -zf1 | uniq -z | tr -cd '\0' | wc -c ;;
esac
