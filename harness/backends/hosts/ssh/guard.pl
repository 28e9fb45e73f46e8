# The part of the agent that makes a host heal itself. Each change is noted in a journal on the host, and "undo" reverts
# them all. A guard process undoes them when the agent ends, or has heard nothing from schism for the time of the lease.
# It kills the agent first, so that no late request brings a fault back. If the guard dies too, the next agent undoes them.
#
#   open OWNER WAIT LEASE    takes the host's lock within WAIT seconds, undoes what is left, and starts the guard.
#                            Answers "PID CHANGES-UNDONE SSH-CONNECTION", or fails with "busy OWNER"
#   note KIND TEXT...        adds an entry to the journal; texts in hexadecimal digits
#   heal                     undoes all entries
#
# The entries of the journal, in the order in which they are undone. PROCESS is a pid with its start time.
#   command STDIN ARGUMENT...    a command that removes network rules
#   clock WINDOWS CHANGES        a patch that restores the clocks of the "attached" processes and their descendants
#   stopped PROCESS              it is continued
#   started | ending PROCESS     it is killed; one that is ending first gets some seconds
#   data FOLDER                  it is deleted with its content; its name is that of the run
#   file PATH INODE TIME         it is deleted
#   folder PATH                  it is removed if it is empty
#   down SOCKET COMMAND          the node is started again; "up" cancels this

use Fcntl qw(:DEFAULT :flock);
our %requests;
my ($home, $lock_file, $lock, $lease) = ('/var/lib/schism', '/run/schism.lock');
my $journal = "$home/undo";
chomp(my $boot = slurp('/proc/sys/kernel/random/boot_id'));
$ENV{PATH} .= ':/usr/local/sbin:/usr/sbin:/sbin';
$ENV{LC_ALL} = 'C';
umask 022;
chdir '/';

sub nap { select(undef, undef, undef, $_[0]) }

# Polls until a condition holds, for at most some seconds. Returns whether it holds.
sub within {
  my ($until, $holds) = (now() + $_[0], $_[1]);
  until ($holds->()) { return 0 if now() > $until; nap(0.02) }
  return 1;
}

# The fields of /proc/PID/stat from the state on.
sub status { slurp("/proc/$_[0]/stat") =~ /.*\) (.*)/s ? split(/ /, $1) : () }

# Names a process in a way that no later process can match, not even after a reboot.
sub identify { "$_[0]:" . ((status($_[0]))[19] // '') . ":$boot" }

# The pid of such a process, or nothing if it has ended.
sub alive {
  my ($pid) = split /:/, $_[0];
  return identify($pid) eq $_[0] && !has_ended($pid) ? $pid : ();
}

sub note {
  my ($kind, @texts) = @_;
  mkdir $home, 0700;
  sysopen(my $file, $journal, O_WRONLY | O_APPEND | O_CREAT, 0600) or die "cannot write $journal: $!\n";
  my $line = join(' ', $kind, $boot, map { to_hex($_) } @texts) . "\n";
  (syswrite($file, $line) // 0) == length $line or die "cannot write $journal: $!\n";
}

sub run_quietly {
  my ($stdin, @argv) = @_;
  my $pid = open(my $input, '|-') // die "cannot fork: $!\n";
  if (!$pid) { open(STDOUT, '>', '/dev/null'); exec { $argv[0] } @argv; exit 127 }
  syswrite($input, $stdin);
  close $input or die "$argv[0] ended with exit code @{[$? >> 8]}\n";
}

# Returns the number of entries. If a step fails, the others still run, and the journal stays for the next attempt.
sub undo {
  my (%entries, $count, @errors);
  for (slurp($journal) =~ /^(.*)\n/mg) {
    my ($kind, $then, @texts) = split / /;
    my $is_on_disk = $kind =~ /^(data|file|folder)$/;
    push @{$entries{$kind}}, [(map { from_hex($_) } @texts), $kind eq 'file' ? $then : ()] if $is_on_disk || $then eq $boot;
    delete $entries{down} if $kind eq 'up';
    $count++;
  }
  my $each = sub {
    my ($kind, $step) = @_;
    for my $entry (reverse @{$entries{$kind} || []}) { eval { $step->(@$entry); 1 } or push @errors, $@ }
  };
  $each->(command => \&run_quietly);
  $each->(clock => sub { restore_clocks(@_, map { alive(@$_) } @{$entries{attached} || []}) });
  $each->(stopped => sub { kill 'CONT', alive(@_) });
  $each->(ending => sub { my ($process) = @_; within(5, sub { !alive($process) }) or end_process($process) });
  $each->(started => \&end_process);
  $each->(data => sub { run_quietly('', 'rm', '-rf', '--one-file-system', '--', @_) });
  $each->(file => \&delete_file);
  $each->(folder => sub { rmdir $_[0] });
  $each->(down => \&revive);
  die join('', @errors) if @errors;
  unlink $journal;
  rmdir $home;
  return $count // 0;
}

sub end_process {
  my ($process) = @_;
  kill 'KILL', alive($process);
  within(30, sub { !alive($process) }) or die "process @{[alive($process)]} does not end\n";
}

# After a reboot, the journal may be old, and somebody may have taken the file over.
sub delete_file {
  my ($path, $inode, $time, $then) = @_;
  my @now = lstat $path or return;
  unlink $path if $now[1] == $inode && ($then eq $boot || $now[9] == $time);
}

sub restore_clocks {
  my ($windows, $changes, @roots) = @_;
  my $is_restored = sub {
    my $base = vdso_base($_[0]) or return 1;
    return patch($_[0], $base, $windows eq '-' ? '' : $windows, split /,/, $changes) =~ /^(ok|gone)$/;
  };
  within(10, sub { !grep { !$is_restored->($_) } family(@roots) }) or die "cannot restore the clocks of @roots\n";
}

sub detach {
  syscall(call_number('setsid'));
  open(STDIN, '<', '/dev/null'); open(STDOUT, '>', '/dev/null'); open(STDERR, '>', '/dev/null');
}

sub guard {
  my ($beats, $agent, $seconds) = @_;
  $0 = 'schism-guard';
  my $is_asked_to_end;
  $SIG{$_} = sub { $is_asked_to_end = 1 } for qw(TERM INT HUP);
  detach();
  until ($is_asked_to_end) {
    vec(my $ready = '', fileno $beats, 1) = 1;
    last unless select($ready, undef, undef, $seconds) > 0 && sysread($beats, my $bytes, 4096);
  }
  kill 'KILL', -$agent;
  # A command that the agent had begun may still be in the kernel.
  within(2, sub { !kill 0, -$agent });
  for (1 .. 3) { last if eval { undo(); 1 }; nap(1) }
  exit 0;
}

$requests{open} = sub {
  my ($id, $owner, $wait, $seconds) = @_;
  sysopen($lock, $lock_file, O_RDWR | O_CREAT, 0600) or die "cannot open $lock_file: $!\n";
  within($wait, sub { flock($lock, LOCK_EX | LOCK_NB) }) or die 'busy ' . slurp($lock_file) . "\n";
  truncate $lock, 0;
  syswrite($lock, from_hex($owner));
  my $undone = undo();
  setpgrp;
  my $agent = $$;
  getpgrp == $agent or die "cannot start a process group: $!\n";
  pipe(my $beats, $lease) or die "pipe: $!\n";
  my $pid = fork // die "cannot fork: $!\n";
  if (!$pid) { close $lease; guard($beats, $agent, $seconds) }
  $0 = 'schism-agent';
  answer($id, 0, "$agent $undone $ARGV[0]", '');
};

$requests{note} = sub { my ($id, $kind, @texts) = @_; note($kind, map { from_hex($_) } @texts); answer($id, 0, '', '') };
$requests{heal} = sub { start_job($_[0], \&undo) };

# A job that calls no exec must not keep the pipe to the guard or the lock, because it may outlive the agent.
sub start_job { my ($id, $work) = @_; start($id, '', sub { close $lease; close $lock; $work->() }) }

# An agent without a guard must inject nothing more. It heals the host itself.
sub renew_lease {
  return if !$lease || syswrite($lease, '.');
  eval { undo() };
  exit 1;
}
