# Runs in a node's jail. "save" copies the data to /copy, and "restore" replaces the data with that copy. "compare"
# prints how many files differ in type, size or time. It does not read contents, because a sparse file may be terabytes
# long.

set -e
list() { find "$1" -ignore_readdir_race ! -type d ! -name '.schism-*' -printf '%P\t%y %s %T@\0'; }
case $1 in
  save) find /copy -mindepth 1 -delete && cp -a --reflink=auto /data/. /copy/ ;;
  restore) find /data -mindepth 1 -delete && cp -a --reflink=auto /copy/. /data/ ;;
  compare) { list /copy; list /data; } | sort -z | uniq -zu | cut -zf1 | uniq -z | tr -cd '\0' | wc -c ;;
esac
