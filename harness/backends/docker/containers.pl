# The part of the agent (shared/agent/agent.pl) that finds and measures the processes of containers. Its argument is the id
# of the agent's own container. It adds these requests:
#
#   ID groups PID CONTROLLER/FILE...      files of its control groups, as lines "CONTROLLER FILE LINE"
#   ID watch NAME PID TRACEPOINT ERRNO    begins to count the system calls of its container that return this error
#   ID watched NAME                       that count; nothing if there is none
#   ID unwatch NAME                       ends it
#
# CONTAINER is ID/KIND/PID. Without control groups, KIND says how PID leads to its processes: they have joined the network
# of this "holder", or share the pid namespace of this "first" process, or it is the "only" one.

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

# Lists the PIDs of a container from its cgroup, which is a sibling of the agent's cgroup.
sub pids {
  my ($container, $kind, $pid) = split m{/}, $_[0];
  # Use only cgroups that are named after a container. In other hierarchies, such as misc, they contain the whole host.
  my @own = grep { /[0-9a-f]{64}/ && -e } map { "$_/cgroup.procs" } values %{groups('self')};
  return pids_by_namespace($kind, $pid) unless @own;
  for (@own) {
    (my $file = $_) =~ s/(.*)[0-9a-f]{64}/$1$container/;
    return split ' ', slurp($file) if -e $file;
  }
  return;
}

# The fallback without cgroups: finds a container's processes by their namespaces. Never returns a host process.
sub pids_by_namespace {
  my ($kind, $pid) = @_;
  return $pid if $kind eq 'only';
  my $space = sub { readlink("/proc/$_[0]/ns/$_[1]") || '' };
  my $shared = $kind eq 'holder' ? 'net' : 'pid';
  my $wanted = $space->($pid, $shared) or return;
  my %foreign = map { $_ => 1 } '', $space->('self', 'pid'), $kind eq 'holder' ? $space->($pid, 'pid') : ();
  return grep { $space->($_, $shared) eq $wanted && !$foreign{$space->($_, 'pid')} } map { m{(\d+)$} } glob '/proc/[0-9]*';
}

# For each name, its counters: one for each processor. The kernel counts, and stops no process for it.
my %watches;

# Returns nothing for a processor that is offline.
sub open_counter {
  my ($group, $processor, $tracepoint, $errno) = @_;
  my ($type_tracepoint, $disabled, $of_group_and_cloexec, $set_filter, $enable) = (2, 1, 4 | 8, 0x40082406, 0x2400);
  my ($settings, $filter) = (pack('LLQ x24 Q x16', $type_tracepoint, 64, $tracepoint, $disabled), "ret == -$errno\0");
  my $fd = syscall(call_number('perf_event_open'), $settings, fileno $group, $processor + 0, -1, $of_group_and_cloexec);
  return if $fd < 0 && $! == 19;
  open(my $counter, '<&=', $fd) or die "the kernel does not count calls\n";
  ioctl($counter, $set_filter, $filter) && ioctl($counter, $enable, 0) or die "cannot count calls: $!\n";
  return $counter;
}

sub watch {
  my ($id, $name, $pid, @event) = @_;
  delete $watches{$name};
  my $groups = groups($pid);
  my $unified = $groups->{unified} // '';
  # Beside the hierarchies of version 1, that of version 2 has a folder of its own.
  my ($folder) = grep { defined && -d } $groups->{perf_event}, $unified, $unified =~ s{^/host/cgroup/}{/host/cgroup/unified}r;
  open(my $group, '<', $folder // '') or die "it has no control group for perf\n";
  my @counters = map { open_counter($group, /(\d+)$/, @event) } glob '/sys/devices/system/cpu/cpu[0-9]*';
  $watches{$name} = \@counters if @counters;
  answer($id, 0, '', '');
}

sub watched {
  my ($id, $name) = @_;
  my $sum = '';
  for (@{$watches{$name} || []}) { sysread($_, my $count, 8) or die "$!\n"; $sum += unpack 'Q', $count }
  answer($id, 0, $sum, '');
}

our %requests;
@requests{qw(groups watch watched)} = (\&group_files, \&watch, \&watched);
$requests{unwatch} = sub { delete $watches{$_[1]}; answer($_[0], 0, '', '') };
serve();
