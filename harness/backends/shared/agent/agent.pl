# The agent's program. It runs commands side by side and reads what the kernel reports about processes; every decision is
# made in the harness. Perl, because every Debian system has it. A backend appends a part of its own, which adds to
# %requests and calls "serve".
#
# A request is one line; an empty text is written as "-":
#   ID run STDIN ARGUMENT...              texts in hexadecimal digits
#   ID enter PID STDIN ARGUMENT...        the same in the network namespace of a process
#   ID time                               the wall clock and the monotonic one, in ns
#   ID state PID                          state letter, start time, processor time in ns, whether it is frozen
#   ID processes PID                      the processes of its node, as lines "PID COMMAND", the command in
#                                         hexadecimal digits: a process could put a line break into it
#   ID vdso | scan | poke | patch ...     and "unshiftable": see clocks/vdso.pl, which is sent in front of this file
# The answers come in any order: ID EXIT-CODE STDOUT STDERR, the last two in hexadecimal digits. The job with the
# ID 0 does not collect its output, but sends each piece at once, with the exit code -1.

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
    # The child must not return to the loop of its parent.
    eval { $work->(); 1 } or do { print STDERR $@; exit 126 };
    exit 0;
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

our %requests = (
  run => sub { run(shift, 0, map { from_hex($_) } @_) },
  enter => sub { run(shift, shift, map { from_hex($_) } @_) },
  time => sub { answer($_[0], 0, join(' ', map { sprintf '%d%09d', read_clock($_) } 0, 1), '') },
  state => \&state, processes => \&processes,
  vdso => \&vdso, scan => \&scan, unshiftable => \&unshiftable, poke => \&poke_all, patch => \&patch_all,
);

sub handle {
  my ($id, $command, @rest) = split / /, $_[0];
  return answer($id, 125, '', "unknown command $command") unless $requests{$command};
  eval { $requests{$command}->($id, @rest); 1 } or answer($id, 1, '', $@);
}

# Answers requests until the input ends. Calls $on_input, if given, whenever something has arrived.
sub serve {
  my ($on_input) = @_;
  while (1) {
    my $ready = '';
    vec($ready, $_, 1) = 1 for 0, keys %reading;
    next if select($ready, undef, undef, undef) < 0;
    for my $number (keys %reading) {
      next unless vec($ready, $number, 1);
      my ($job, $name, $file) = @{$reading{$number}}{qw(job name file)};
      if (sysread($file, $job->{$name}, 65536, length $job->{$name})) {
        answer(0, -1, substr($job->{$name}, 0, 65536, ''), '') unless $job->{id};
        next;
      }
      delete $reading{$number}; close $file;
      finish($job) unless --$job->{open};
    }
    next unless vec($ready, 0, 1);
    exit 0 unless sysread(STDIN, $input, 65536, length $input);
    $on_input->() if $on_input;
    handle($1) while $input =~ s/^(.*)\n//;
  }
}
