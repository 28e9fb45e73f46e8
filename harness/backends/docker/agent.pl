# The program inside the agent's container. It runs commands side by side and reads what the kernel reports about
# processes; every decision is made in the harness. Perl, because every Debian image has it. Its argument is the id
# of its container.
#
# A request is one line; an empty text is written as "-":
#   ID run STDIN ARGUMENT...              texts in hexadecimal digits
#   ID enter PID STDIN ARGUMENT...        the same in the network namespace of a process
#   ID time                               the wall clock and the monotonic one, in ns
#   ID state PID                          state letter, start time, processor time in ns, whether it is frozen
#   ID processes PID                      the processes in its pid namespace, as lines "PID COMMAND", the command in
#                                         hexadecimal digits: a process could put a line break into it
#   ID groups PID CONTROLLER/FILE...      files of its control groups, as lines "CONTROLLER FILE LINE"
#   ID vdso | scan | poke | patch ...     and "unshiftable": see clocks/vdso.pl, which is sent in front of this file
# The answers come in any order: ID EXIT-CODE STDOUT STDERR, the last two in hexadecimal digits.

use strict; $SIG{PIPE} = 'IGNORE';
my ($input, %reading) = ('');
sub from_hex { $_[0] eq '-' ? '' : pack('H*', $_[0]) }
sub to_hex { length $_[0] ? unpack('H*', $_[0]) : '-' }
sub slurp {
  open(my $file, '<', $_[0]) or return '';
  local $/;
  my $text = <$file>;
  defined $text ? $text : '';
}

sub answer {
  my ($id, $code, $out, $err) = @_;
  my $line = "$id $code " . to_hex($out) . ' ' . to_hex($err) . "\n";
  while (length $line) {
    my $written = syswrite(STDOUT, $line);
    exit 1 unless defined $written;
    substr($line, 0, $written) = '';
  }
}

# Forks a child that does the work, with a pipe for each of its streams. The job ends when both outputs have ended.
sub start {
  my ($id, $stdin, $work) = @_;
  pipe(my $in_read, my $in_write);
  pipe(my $out_read, my $out_write);
  pipe(my $err_read, my $err_write);
  my $pid = fork;
  return answer($id, 126, '', "cannot fork: $!") unless defined $pid;
  if (!$pid) {
    $SIG{PIPE} = 'DEFAULT';
    open(STDIN, '<&', $in_read); open(STDOUT, '>&', $out_write); open(STDERR, '>&', $err_write);
    $work->();
  }
  close $_ for $in_read, $out_write, $err_write;
  syswrite($in_write, $stdin); close $in_write;
  my $job = { id => $id, pid => $pid, open => 2, out => '', err => '' };
  $reading{fileno $out_read} = { job => $job, name => 'out', file => $out_read };
  $reading{fileno $err_read} = { job => $job, name => 'err', file => $err_read };
}

sub run {
  my ($id, $pid, $stdin, @argv) = @_;
  # Enter the namespace with setns(2) if possible, which saves starting nsenter.
  my $setns = find_call('setns');
  unshift @argv, 'nsenter', '-t', $pid, '-n', '--' if $pid && !$setns;
  start($id, $stdin, sub {
    if ($pid && $setns) {
      my $is_open = open(my $space, '<', "/proc/$pid/ns/net");
      unless ($is_open && syscall($setns, fileno $space, 0x40000000) == 0) {
        print STDERR "cannot enter the network of process $pid: $!";
        exit 126;
      }
    }
    exec { $argv[0] } @argv or print STDERR "cannot run $argv[0]: $!";
    exit 127;
  });
}

sub finish {
  my ($job) = @_;
  waitpid($job->{pid}, 0);
  answer($job->{id}, $? & 127 ? 128 + ($? & 127) : $? >> 8, $job->{out}, $job->{err});
}

# Maps each controller to the cgroup folder of a process's container; "unified" stands for cgroup v2. Cgroups that the
# container shares with others, as under some rootless engines, are left out, because they do not measure one container.
sub groups {
  my ($group, $own) = (all_groups($_[0]), all_groups('self'));
  for my $name (keys %$group) {
    my $path = $group->{$name};
    my $is_private = $_[0] eq 'self' ? index($path, $ARGV[0]) >= 0 : $path ne $own->{$name};
    delete $group->{$name} unless $is_private && $path =~ /[0-9a-f]{64}/;
  }
  return $group;
}

sub all_groups {
  my %group;
  for (split /\n/, slurp("/proc/$_[0]/cgroup")) {
    my (undef, $names, $path) = split /:/, $_, 3;
    $group{$_} = "/host/cgroup/$names$path" for length $names ? split(/,/, $names) : 'unified';
  }
  return \%group;
}

# The fallback for CPU time without cgroups: sums the clock ticks (10 ms each) of all processes in a PID namespace.
sub ticks_ns {
  my ($sum, $space) = (0, readlink("/proc/$_[0]/ns/pid"));
  for my $folder (glob '/proc/[0-9]*') {
    next unless defined $space && (readlink("$folder/ns/pid") || '') eq $space;
    slurp("$folder/stat") =~ /.*\) (.*)/s or next;
    my @field = split / /, $1;
    $sum += $field[11] + $field[12];
  }
  return $sum * 10_000_000;
}

sub state {
  my ($id, $pid) = @_;
  slurp("/proc/$pid/stat") =~ /.*\) (.*)/s or return answer($id, 1, '', 'gone');
  my ($state, $start) = (split / /, $1)[0, 19];
  my $group = groups($pid);
  my $used = slurp(($group->{cpuacct} || '-') . '/cpuacct.usage');
  my $unified = $group->{unified} || '-';
  $used = $1 * 1000 if $used !~ /\d/ && slurp("$unified/cpu.stat") =~ /usage_usec (\d+)/;
  $used = ticks_ns($pid) if $used !~ /\d/;
  my $frozen = slurp(($group->{freezer} || '-') . '/freezer.state') =~ /FROZEN/
    || slurp("$unified/cgroup.events") =~ /frozen 1/ ? 1 : 0;
  chomp $used;
  answer($id, 0, "$state $start $used $frozen", '');
}

sub processes {
  my ($id, $pid) = @_;
  my ($space, $found) = (readlink("/proc/$pid/ns/pid"), '');
  # List nothing if the process has exited, or if its PID has been reused by a host process.
  return answer($id, 0, '', '') if !defined $space || $space eq readlink('/proc/self/ns/pid');
  for my $other (sort { $a <=> $b } map { m{(\d+)$} } glob '/proc/[0-9]*') {
    next unless (readlink("/proc/$other/ns/pid") || '') eq $space;
    my $command = slurp("/proc/$other/cmdline") || slurp("/proc/$other/comm");
    $found .= "$other " . to_hex(substr $command, 0, 4096) . "\n";
  }
  answer($id, 0, $found, '');
}

sub group_files {
  my ($id, $pid, @wanted) = @_;
  my $group = groups($pid);
  my $found = '';
  for (@wanted) {
    my ($controller, $file) = split m{/};
    my $text = slurp(($group->{$controller} || '-') . "/$file");
    $found .= "$controller $file $_\n" for split /\n/, $text;
  }
  answer($id, 0, $found, '');
}

sub handle {
  my ($id, $command, @rest) = split / /, $_[0];
  if ($command eq 'run') { run($id, 0, map { from_hex($_) } @rest) }
  elsif ($command eq 'enter') { run($id, shift @rest, map { from_hex($_) } @rest) }
  elsif ($command eq 'time') { answer($id, 0, join(' ', map { sprintf '%d%09d', read_clock($_) } 0, 1), '') }
  elsif ($command eq 'state') { state($id, @rest) }
  elsif ($command eq 'processes') { processes($id, @rest) }
  elsif ($command eq 'groups') { group_files($id, @rest) }
  elsif ($command eq 'vdso') { vdso($id) }
  elsif ($command eq 'scan') { scan($id, @rest) }
  elsif ($command eq 'unshiftable') { unshiftable($id, @rest) }
  elsif ($command eq 'poke') { poke_all($id, @rest) }
  elsif ($command eq 'patch') { patch_all($id, @rest) }
  else { answer($id, 125, '', "unknown command $command") }
}

while (1) {
  my $ready = '';
  vec($ready, $_, 1) = 1 for 0, keys %reading;
  next if select($ready, undef, undef, undef) < 0;
  for my $number (keys %reading) {
    next unless vec($ready, $number, 1);
    my ($job, $name, $file) = @{$reading{$number}}{qw(job name file)};
    next if sysread($file, $job->{$name}, 65536, length $job->{$name});
    delete $reading{$number}; close $file;
    finish($job) unless --$job->{open};
  }
  if (vec($ready, 0, 1)) {
    exit 0 unless sysread(STDIN, $input, 65536, length $input);
    handle($1) while $input =~ s/^(.*)\n//;
  }
}
