# Runs in a node's jail, and tries to write a file. Prints "written", "unmounted", the error, or "waits" if the write takes
# longer than the argument, in seconds. A child process does the write, because it may hang in the kernel until the fault
# heals.

use strict; use Errno; use Fcntl;
my ($folder, $patience) = ('/data', @ARGV);
pipe(my $read, my $write);
my $pid = fork // die "fork: $!\n";
if (!$pid) {
  close $read;
  open(STDIN, '<', '/dev/null'); open(STDOUT, '>', '/dev/null'); open(STDERR, '>&', \*STDOUT);
  syswrite($write, attempt());
  exit 0;
}
close $write;
my $ready = '';
vec($ready, fileno $read, 1) = 1;
if (!select($ready, undef, undef, $patience)) { print 'waits'; exit 0 }
sysread($read, my $said, 1000);
print $said;

sub attempt {
  return 'unmounted' if (stat $folder)[0] == (stat "$folder/..")[0];
  my $path = "$folder/.schism-probe-$$";
  my $said = written($path);
  unlink $path;
  return $said;
}

sub written {
  sysopen(my $file, $_[0], O_WRONLY | O_CREAT | O_EXCL) or return name();
  my $written = syswrite($file, 'x' x 4096) // return name();
  return $written == 4096 && close($file) ? 'written' : name();
}

sub name { for (qw(EIO ENOSPC EROFS EDQUOT)) { return $_ if $!{$_} } return "$!" }
