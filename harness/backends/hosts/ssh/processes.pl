# The part of the agent that knows the node of a host: one process with its descendants. It signals no other process,
# whatever its name. Requests, with texts in hexadecimal digits:
#
#   attach PID...            makes the ancestor among these running processes the node, and answers its pid
#   signal NAME PID...       signals those of the processes that belong to the node
#   revive SOCKET COMMAND    runs a shell command unless something listens on ADDRESS:PORT, and waits until it does
#   follow COMMAND           as the job 0: runs a shell command that prints the node's log
#   read OFFSET LENGTH PATH  a part of a regular file; OFFSET and LENGTH are numbers, and no link may lead to it

our %requests;
# The node's first process, as "identify" names it.
my $node = '';

sub children {
  my ($pid) = @_;
  return map { split ' ', slurp("/proc/$pid/task/$_/children") } threads($pid) if -e "/proc/$$/task/$$/children";
  return grep { ((status($_))[1] // 0) == $pid } map { m{(\d+)$} } glob '/proc/[0-9]*';
}

sub family { map { ($_, family(children($_))) } @_ }

sub pids { family(alive($node)) }

# The processor time is that of the whole node, in steps of 10 ms.
sub state {
  my ($id, $pid) = @_;
  my ($ticks, @pids) = (0, pids());
  my ($state, $start) = (status($pid))[0, 19];
  return answer($id, 1, '', 'gone') unless $state && grep { $_ == $pid } @pids;
  for (@pids) { my @field = status($_); $ticks += $field[11] + $field[12] }
  answer($id, 0, "$state $start " . $ticks * 10_000_000 . ' 0', '');
}

sub processes {
  my $line = sub { "$_[0] " . to_hex(substr slurp("/proc/$_[0]/cmdline") || slurp("/proc/$_[0]/comm"), 0, 4096) . "\n" };
  answer($_[0], 0, join('', map { $line->($_) } pids()), '');
}

$requests{attach} = sub {
  my ($id, @pids) = @_;
  my %is_descendant = map { $_ => 1 } family(map { children($_) } @pids);
  my ($pid, @others) = grep { !$is_descendant{$_} && !has_ended($_) } @pids or die "the node has just ended\n";
  die "the unrelated processes $pid @others listen on the node's port\n" if @others;
  die "process $pid carries schism's own connection\n" if grep { $_ == $$ } family($pid);
  note(attached => $node = identify($pid));
  note('up');
  answer($id, 0, $pid, '');
};

$requests{signal} = sub {
  my ($id, $name, @wanted) = @_;
  my %is_own = map { $_ => 1 } pids();
  my @own = grep { $is_own{$_} } @wanted;
  if ($name ne 'CONT') { note($name eq 'STOP' ? 'stopped' : 'ending', identify($_)) for @own }
  kill $name, @own;
  answer($id, 0, '', '');
};

# The command may return at once, as systemctl does, or be the server itself. So it is detached from the agent.
sub revive {
  my ($address, $port, $command) = (split(/:/, $_[0]), $_[1]);
  my $listens = sub { `ss -Hltn` =~ /\s(\*|0\.0\.0\.0|\[::\]|\Q$address\E|\[::ffff:\Q$address\E\])(%\S+)?:$port\s/ };
  return if $listens->();
  pipe(my $result, my $report);
  my $pid = fork // die "cannot fork: $!\n";
  if (!$pid) {
    exit 0 if fork;
    detach();
    delete $ENV{LC_ALL};
    $SIG{$_} = 'DEFAULT' for qw(PIPE TERM INT HUP);
    open(STDOUT, '>&', $report);
    exec 'sh', '-c', 'sh -c "$1" >/dev/null || printf $?', 'sh', $command or exit 127;
  }
  waitpid($pid, 0);
  close $report;
  fcntl($result, F_SETFL, O_NONBLOCK);
  my $code = '';
  within(60, sub { sysread($result, $code, 8, length $code); nap(0.05); $code || $listens->() })
    or die "nothing listens 60 s after the start command; start the node yourself\n";
  die "the start command ended with exit code $code; start the node yourself\n" if $code && !$listens->();
}

$requests{revive} = sub { my ($id, @texts) = @_; start_job($id, sub { revive(map { from_hex($_) } @texts) }) };

$requests{read} = sub {
  my ($id, $offset, $length, $path) = (@_[0 .. 2], from_hex($_[3]));
  sysopen(my $file, $path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK) or die "cannot read $path: $!\n";
  -f $file && readlink('/proc/self/fd/' . fileno $file) eq $path or die "$path has been replaced\n";
  sysseek($file, $offset, 0);
  defined sysread($file, my $bytes, $length) or die "cannot read $path: $!\n";
  answer($id, 0, $bytes, '');
};

$requests{follow} = sub {
  my ($id, $command) = @_;
  run(0, 0, '', 'sh', '-c', from_hex($command));
  answer($id, 0, '', '');
};
