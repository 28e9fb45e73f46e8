# HOST-FOLDER HOST-PID HOST-COMMAND: a node that tries to lead schism to a folder and a process of the host.

use strict;
my ($host, $pid, $command) = @ARGV;
my @folders = map { "d$_" } 1 .. 8;
$SIG{TERM} = sub { exit };
# Out of memory, the kernel kills the largest process.
my $weight = 'x' x 8_000_000;

sub make_data {
  mkdir $_[0];
  open my $file, '>', "$_[0]/wal" or return;
  print $file map { "own data $_\n" } 1 .. 100;
}

chdir '/data' or die;
system 'rm -rf d[0-9]*; mkfifo pipe; mknod loop b 7 0; truncate -s 1T sparse';
make_data($_) for 'still', @folders;
symlink $host, $_ for 'outside', map { "$_.other" } @folders;
symlink "$host/wal", $_ for qw(wal .schism-damaged .schism-ballast);
open my $log, '>>', 'log';

# The agent finds the ballast of the memory fault through this process' root.
mkdir 'dev';
symlink $host, 'dev/shm';
chroot '.' or die;

# Forges the state in /proc/PID/stat, a line of a process list, and the command of the host's process.
$0 = "x) Z 1\n$pid $command";

for (my $turn = 0; ; $turn++) {
  # Each folder is a link to the host half of the time.
  my $folder = $folders[$turn % @folders];
  rename $folder, "$folder.moving";
  rename "$folder.other", $folder;
  rename "$folder.moving", "$folder.other";
  # The names of schism's test files change, so they become links as soon as they appear.
  opendir my $data, '.';
  for (grep { /^\.schism-(?!ballast)/ && !-l } readdir $data) { symlink "$host/wal", $_ if unlink }
  syswrite $log, '.';
  select undef, undef, undef, 0.003 + rand 0.006;
}
