# Helpers that are appended to every Perl program. perl-base has no modules for these system calls, so they are made by
# number. The numbers are looked up here because the engine's architecture may differ from the controller's.

# The number of a system call; undefined on a processor that is not listed.
sub find_call {
  require Config;
  my %numbers = (
    x86_64 => { clock_gettime => 228, ptrace => 101, setns => 308,
      unshare => 272, mount => 165, sethostname => 170, prctl => 157, setsid => 112, perf_event_open => 298 },
    aarch64 => { clock_gettime => 113, ptrace => 117, setns => 268,
      unshare => 97, mount => 40, sethostname => 161, prctl => 167, setsid => 157, perf_event_open => 241 },
  );
  my ($processor) = split /-/, $Config::Config{archname};
  return $numbers{$processor}{$_[0]};
}

sub call_number {
  our %known_calls;
  return $known_calls{$_[0]} //= find_call($_[0]) // die "$_[0] is known only on x86-64 and arm64\n";
}

# The seconds and ns of a clock of the kernel: 0 is the wall clock, 1 the monotonic one.
sub read_clock {
  my $time = "\0" x 16;
  syscall(call_number('clock_gettime'), $_[0] + 0, $time);
  return unpack 'qq', $time;
}

# The monotonic clock, in seconds.
sub now {
  my ($seconds, $ns) = read_clock(1);
  return $seconds + $ns / 1e9;
}
