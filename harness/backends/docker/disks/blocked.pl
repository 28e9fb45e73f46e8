# PID...: prints how many threads of these processes hang in the kernel, as a write to a frozen file system does until
# it is thawed. Other such waits are brief, so a thread counts only if it has not run between two looks.

use strict;

sub list_waits {
  my @waits;
  for my $path (map { glob "/proc/$_/task/*/status" } @ARGV) {
    open(my $file, '<', $path) or next;
    my $status = do { local $/; <$file> } // '';
    push @waits, "$path $1" if $status =~ /^State:\s+D.*^voluntary_ctxt_switches:\s+(\d+)/ms;
  }
  return @waits;
}

my %first = map { $_ => 1 } list_waits();
select(undef, undef, undef, 0.05) if %first;
print scalar grep { $first{$_} } list_waits();
