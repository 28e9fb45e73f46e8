# A malicious node. It tries to trick schism's faults into damaging a folder and a process of the host. Arguments:
# HOST-FOLDER HOST-PID HOST-COMMAND.

use strict;
my ($host, $pid, $command) = @ARGV;
my @folders = map { "d$_" } 1 .. 8;
$SIG{TERM} = sub { exit };
# Allocate memory, so that the OOM killer picks this process.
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

# The memory fault deletes a file in this process's /dev/shm. Make that path a symlink to the host's folder.
mkdir 'dev';
symlink $host, 'dev/shm';
chroot '.' or die;

# This process name tries to forge a zombie state in /proc/PID/stat, and a line for the host's process in process lists.
$0 = "x) Z 1\n$pid $command";

for (my $turn = 0; ; $turn++) {
  # Keep swapping each folder with a symlink to the host's folder.
  my $folder = $folders[$turn % @folders];
  rename $folder, "$folder.moving";
  rename "$folder.other", $folder;
  rename "$folder.moving", "$folder.other";
  # Replace schism's temporary files with symlinks as soon as they appear, since their names are not known in advance.
  opendir my $data, '.';
  for (grep { /^\.schism-(?!ballast)/ && !-l } readdir $data) { symlink "$host/wal", $_ if unlink }
  syswrite $log, '.';
  select undef, undef, undef, 0.003 + rand 0.006;
}
