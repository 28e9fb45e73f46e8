# Runs in a node's jail, and reads and changes its files:
#
#   read [PATH FROM LENGTH]...    the bytes, in hexadecimal digits
#   write [PATH FROM HEX]...      the same bytes, read back at once: a running node may overwrite them
#   truncate PATH LENGTH          the new length
#   mark                          only notes that the files were changed from outside
#
# Each answer is a line, which is empty for a file or a range that does not exist, or is no longer a plain file.

use strict; use Fcntl; use Errno;
my ($folder, $verb, @rest) = ('/data', @ARGV);
sub opened {
  my ($path, $mode) = @_;
  my $file;
  # O_NONBLOCK is needed because the node may have replaced the file with a pipe, and opening that would block forever.
  return -f $file ? $file : () if sysopen($file, "$folder/$path", $mode | O_NOFOLLOW | O_NONBLOCK);
  grep { $!{$_} } qw(ENOENT ENOTDIR EISDIR ELOOP ENXIO EACCES EROFS) or die "$path: $!\n";
  return;
}
sub bytes_at {
  my ($file, $from, $length) = @_;
  my $bytes = '';
  sysseek($file, $from, 0);
  while (length $bytes < $length) {
    my $got = sysread($file, $bytes, $length - length $bytes, length $bytes);
    die "cannot read: $!\n" unless defined $got;
    last unless $got;
  }
  return unpack('H*', $bytes);
}
sub overwrite {
  my ($path, $from, $hex) = @_;
  my $file = opened($path, O_RDWR) or return '';
  my $bytes = pack('H*', $hex);
  return '' if -s $file < $from + length $bytes;
  sysseek($file, $from, 0);
  (syswrite($file, $bytes) // -1) == length $bytes or die "$path: $!\n";
  return bytes_at($file, $from, length $bytes);
}
# Marks the data as damaged. The marker file is inside the data folder, so that a wipe removes it too.
sub mark {
  sysopen(my $mark, "$folder/.schism-damaged", O_WRONLY | O_CREAT | O_EXCL) or $!{EEXIST} or die "cannot mark: $!\n";
}
sub cut {
  my ($path, $length) = @_;
  my $file = opened($path, O_WRONLY) or return '';
  return '' if -s $file < $length;
  truncate($file, $length) or die "$path: $!\n";
  return -s $file;
}
mark() if $verb ne 'read';
if ($verb eq 'truncate') { print cut(@rest), "\n" }
while ($verb ne 'truncate' && @rest) {
  my ($path, $from, $what) = splice(@rest, 0, 3);
  if ($verb eq 'write') { print overwrite($path, $from, $what), "\n"; next }
  my $file = opened($path, O_RDONLY);
  print $file ? bytes_at($file, $from, $what) : '', "\n";
}
