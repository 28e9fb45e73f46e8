# The part of the agent that reads and writes the vDSO of other processes: the code that the kernel maps into every
# process, and that a process runs to read the time. Offsets count from the beginning of the vDSO. Requests:
#
#   vdso                                      the agent's own vDSO
#   scan OFFSET:LENGTH,... CONTAINER:HEX...   the processes of containers whose bytes in these ranges differ from HEX
#                                             ("-" lists all), as lines "CONTAINER PID BASE HEX NAME"
#   unshiftable CONTAINER                     a process of the container whose clock a patch may not reach, as
#                                             "PID WHY NAME", with "emulated" or "old-go"; nothing if there is none
#   poke OFFSET:HEX,... PID:BASE...           writes while the processes run
#   patch FROM-TO,... OFFSET:OLD:NEW,... PID:BASE...
#       writes while all threads of a process are stopped, and only if none of them executes code in a window FROM-TO
#       (both ends included). If a place holds neither OLD nor NEW, nothing is written; "-" as OLD accepts anything.
#
# CONTAINER stands for the processes of a node. The backend's part of the agent lists them in its function "pids".
#
# poke and patch answer one line for each process: "PID ok", "PID gone" when it has ended, "PID busy" when a thread
# was in a window, "PID changed" when other bytes were found, or "PID" and an error.
#
# Threads are stopped with PTRACE_SEIZE: neither the process nor its parent sees a signal, a stopped or frozen process
# stays as it is, some kernels allow such writes to a tracer only, and if the agent dies the kernel releases all threads.

my ($SEIZE, $INTERRUPT, $DETACH, $EVENT_STOP, $WNOHANG_ALL) = (0x4206, 0x4207, 17, 128, 0x40000001);

# Returns the address of a process's vDSO (AT_SYSINFO_EHDR, 33), or 0 if it has none. Returns undef during an exit or an
# exec, when the auxiliary vector is empty.
sub vdso_base {
  my %value = unpack 'Q*', slurp("/proc/$_[0]/auxv");
  return keys %value > 1 ? $value{33} || 0 : undef;
}

# Whether a process or a thread has ended; it may still be listed.
sub has_ended { slurp("/proc/$_[0]/stat") !~ /.*\) [^ZXx]/s }

sub peek {
  my ($pid, $at, $length) = @_;
  open(my $memory, '<', "/proc/$pid/mem") or return '';
  sysseek($memory, $at, 0);
  sysread($memory, my $text, $length) or return '';
  return $text;
}

sub poke {
  my ($pid, $at, $text) = @_;
  open(my $memory, '+<', "/proc/$pid/mem") or return 0;
  sysseek($memory, $at, 0);
  return (syswrite($memory, $text) || 0) == length $text;
}

sub vdso {
  my ($id) = @_;
  slurp('/proc/self/maps') =~ /^(\w+)-(\w+) .*\[vdso\]$/m or return answer($id, 1, '', 'no vDSO');
  my ($from, $to) = (hex $1, hex $2);
  answer($id, 0, unpack('H*', peek('self', $from, $to - $from)), '');
}

sub scan {
  my ($id, $ranges, @containers) = @_;
  my @ranges = map { [split /:/] } split /,/, $ranges;
  my $found = '';
  for (@containers) {
    my ($container, $known) = split /:/;
    for my $pid (pids($container)) {
      defined(my $base = vdso_base($pid)) or next;
      my $bytes = join '', map { unpack 'H*', peek($pid, $base + $_->[0], $_->[1]) } @ranges;
      # Read again if the vDSO has moved meanwhile, which means that the process has called exec.
      defined(my $still = vdso_base($pid)) or next;
      redo if $still != $base;
      next if $bytes eq $known;
      chomp(my $name = slurp("/proc/$pid/comm"));
      # Replace line breaks, because a process chooses its own name and could forge an output line.
      $name =~ tr/\n/?/;
      $found .= "$container $pid $base " . ($bytes || '-') . " $name\n";
    }
  }
  answer($id, 0, $found, '');
}

# The field of an ELF header that names the processor; undefined if there is no such header at this address.
sub machine_at { peek(@_, 20) =~ /^\x7fELF.{14}(..)/s ? $1 : undef }

# Whether a process is an emulator such as QEMU: it then maps an ELF file that was built for another architecture.
sub is_emulated {
  my ($pid, $native) = @_;
  my @starts = slurp("/proc/$pid/maps") =~ /^(\w+)-\w+ r..p 0+ \S+ [1-9]/mg;
  return grep { (machine_at($pid, hex) // $native) ne $native } @starts;
}

# Detects an old Go program on arm64 (golang/go#62309). Its data contains the hashes of the x86-64 name of the clock function.
sub has_x64_hashes {
  my ($pid) = @_;
  my %ends = slurp("/proc/$pid/maps") =~ /^(\w+)-(\w+) rw-p \S+ \S+ [1-9]/mg;
  my ($hashes, $max) = (pack('VV', 0xd35ec75, 0x6e43a318), 16 << 20);
  for my $start (keys %ends) {
    my $length = hex($ends{$start}) - hex $start;
    return 1 if index(peek($pid, hex $start, $length < $max ? $length : $max), $hashes) >= 0;
  }
  return 0;
}

sub unshiftable {
  my ($id, $container) = @_;
  my $base = vdso_base('self');
  my $native = machine_at('self', $base);
  # If the vDSO has a GNU hash table, old Go on arm64 does not find the clock function, and makes the system call instead.
  my $misleads_go = $native eq pack('v', 183) && peek('self', $base, 16384) =~ /\.gnu\.hash\0/;
  for my $pid (pids($container)) {
    my $why = is_emulated($pid, $native) ? 'emulated' : $misleads_go && has_x64_hashes($pid) ? 'old-go' : next;
    return answer($id, 0, "$pid $why " . slurp("/proc/$pid/comm"), '');
  }
  answer($id, 0, '', '');
}

sub poke_all {
  my ($id, $changes, @processes) = @_;
  my @changes = map { [split /:/] } split /,/, $changes;
  my $said = '';
  for (@processes) {
    my ($pid, $base) = split /:/;
    my $ok = 1;
    $ok &&= poke($pid, $base + $_->[0], from_hex($_->[1])) for @changes;
    my $why = "cannot write: $!";
    $said .= "$pid " . ($ok ? 'ok' : defined vdso_base($pid) ? $why : 'gone') . "\n";
  }
  answer($id, 0, $said, '');
}

# "+ 0" makes the arguments numbers, because Perl's syscall would pass a string as a pointer.
sub ptrace { my ($request, $thread, $data) = @_; syscall(call_number('ptrace'), $request, $thread + 0, 0, $data + 0) }

sub clock_ms { slurp('/proc/uptime') =~ /(\S+)/; $1 * 1000 }

sub threads { map { m{(\d+)$} } glob "/proc/$_[0]/task/[0-9]*" }

# Stops all threads of a process with ptrace, including threads that start meanwhile. Returns a hash from each thread to the
# signal that it must get on release, or an error message. Reads ${^CHILD_STATUS_NATIVE}, because $? omits ptrace events.
sub hold {
  my ($pid) = @_;
  my %held;
  while (my @new = grep { !exists $held{$_} } threads($pid)) {
    for my $thread (@new) {
      $held{$thread} = 0;
      next if ptrace($SEIZE, $thread, 0) >= 0;
      my $why = "cannot be traced: $!";
      # The kernel also refuses to trace a thread that is just ending.
      next if has_ended("$pid/task/$thread");
      let_go(\%held);
      return $why;
    }
    ptrace($INTERRUPT, $_, 0) for @new;
    # Wait up to a second for running threads to stop. Give up early on other threads: a frozen one never reports a stop.
    my $until = clock_ms() + 1000;
    my $patience = 20;
    for my $thread (@new) {
      while (clock_ms() < $until) {
        my $changed = waitpid($thread, $WNOHANG_ALL);
        if ($changed == $thread && (${^CHILD_STATUS_NATIVE} & 0xff) == 0x7f) {
          my $signal = ${^CHILD_STATUS_NATIVE} >> 8 & 0xff;
          $held{$thread} = ${^CHILD_STATUS_NATIVE} >> 16 == $EVENT_STOP ? 0 : $signal;
        }
        last if $changed || slurp("/proc/$pid/task/$thread/stat") !~ /.*\) R/s && --$patience < 0;
        select(undef, undef, undef, 0.0005);
      }
    }
  }
  return \%held;
}

sub let_go { my ($held) = @_; ptrace($DETACH, $_, $held->{$_}) for keys %$held }

# Whether a thread still runs, or has stopped inside code that is about to change.
sub is_busy {
  my ($pid, $base, @windows) = @_;
  for my $thread (threads($pid)) {
    my $said = slurp("/proc/$pid/task/$thread/syscall");
    return 1 if $said =~ /^running/;
    my $counter = $said =~ /0x(\w+)$/ ? hex $1 : next;
    for (@windows) {
      my ($from, $to) = split /-/;
      return 1 if $counter >= $base + $from && $counter <= $base + $to;
    }
  }
  return 0;
}

sub patch {
  my ($pid, $base, $windows, @changes) = @_;
  my $held = hold($pid);
  return $held unless ref $held;
  my $said = is_busy($pid, $base, split /,/, $windows) ? 'busy' : 'ok';
  for (@changes) {
    my ($offset, $old, $new) = split /:/;
    next if $said ne 'ok' || $old eq '-';
    my $is = unpack 'H*', peek($pid, $base + $offset, length($old) / 2);
    $said = 'changed' if $is ne $old && $is ne $new;
  }
  for (@changes) {
    last if $said ne 'ok';
    my ($offset, undef, $new) = split /:/;
    $said = "cannot write: $!" unless poke($pid, $base + $offset, from_hex($new));
  }
  $said = 'gone' if $said ne 'ok' && !defined vdso_base($pid);
  let_go($held);
  return $said;
}

# Patches processes from a child of the agent. Waiting for threads would block the agent, and the child's exit releases them all.
sub patch_all {
  my ($id, $windows, $changes, @processes) = @_;
  start($id, '', sub {
    for (@processes) {
      my ($pid, $base) = split /:/;
      syswrite(STDOUT, "$pid " . patch($pid, $base, $windows eq '-' ? '' : $windows, split /,/, $changes) . "\n");
    }
    exit 0;
  });
}
