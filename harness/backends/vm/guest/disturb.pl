# Disturbs the timing of a run, and stops it on request. It has real-time priority on the machine's only processor, so
# nothing else runs while it does.
#
# The host's requests (when to stop, when to branch) are integers of a fixed size that are only compared with the clock.
# So until a request is due, the machine executes exactly the same instructions as without it.
#
# Arguments: the offsets of the requests and of the shell script in the mailbox, and the nodes' network devices.
# Standard input: one line with the start of the history (ns of the monotonic clock), the seed, and the longest pause (µs).
use strict;
my ($requests_at, $script_at, @devices) = @ARGV;
my ($GETTIME, $NANOSLEEP, $MONOTONIC, $ABSOLUTE, $SECOND) = (228, 230, 1, 1, 1_000_000_000);

sub now {
  syscall($GETTIME, $MONOTONIC, my $time = "\0" x 16);
  my ($s, $ns) = unpack 'q2', $time;
  $s * $SECOND + $ns;
}

sub sleep_until { syscall($NANOSLEEP, $MONOTONIC, $ABSOLUTE, my $time = pack('q2', $_[0] / $SECOND, $_[0] % $SECOND), 0) }

sub read_mailbox {
  my ($at, $length) = @_;
  open my $mailbox, '<', '/dev/disk0' or die "cannot open the mailbox: $!";
  sysseek $mailbox, $at, 0;
  sysread $mailbox, my $bytes, $length;
  $bytes;
}

# Stops the controller and all containers, and opens a shell. Uses SIGSTOP, because "docker exec" cannot enter a frozen container.
sub stop_and_open_shell {
  kill 'STOP', getppid;
  for my $group (glob '/sys/fs/cgroup/docker/*/cgroup.procs') {
    open my $processes, '<', $group or next;
    kill 'STOP', map { $_ + 0 } <$processes>;
  }
  my $script = unpack 'Z*', read_mailbox($script_at, 65536);
  exec 'chrt', '-o', '0', 'sh', '-c', 'setsid -wc bash -c "$0" <>/dev/ttyS1 >&0 2>&0; sleep 1; busybox poweroff -f', $script;
}

sub change_delays {
  open my $tc, '|-', 'tc', '-batch', '-' or die "cannot run tc: $!";
  printf $tc "qdisc change dev %s parent 1:2 netem delay %dus\n", $_, 20_000 * rand() ** 6 for @devices;
  close $tc;
}

$SIG{USR1} = \&stop_and_open_shell;
my ($origin, $seed, $pause_us) = split ' ', <STDIN>;
my (undef, $stop_at, $branch_at, $branch_seed) = unpack 'q4', read_mailbox($requests_at, 32);
srand $seed;
my $next = 0;
while (1) {
  if ($next >= $stop_at) {
    sleep_until($origin + $stop_at);
    stop_and_open_shell();
  }
  sleep_until($origin + $next);
  if ($next >= $branch_at) {
    $branch_at = 1 << 62;
    srand $branch_seed;
    $pause_us = 4000 * rand;
    change_delays();
  }
  # Pause everything else by busy-waiting. Most pauses are short, because the host must emulate every instruction of this loop.
  my $turns = $pause_us * 8 * rand() ** 12;
  1 while $turns-- > 0;
  $next = now() - $origin + int(10e6 + rand 20e6);
}
