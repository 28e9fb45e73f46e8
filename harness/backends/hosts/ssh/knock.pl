# COUNT GAP WAIT ADDRESS:PORT...: asks each endpoint COUNT times for a TCP connection, GAP seconds apart, and waits up to WAIT
# seconds for the last answers. A refusal is an answer too. It prints what shared/agent/traffic/echo.pl prints.
#
# With "udp/" before an endpoint, it sends one datagram from port 9, which the rules that count probes drop on its way out.

use strict; use Socket qw(:all);
my ($count, $gap, $wait, @to) = @ARGV;
my ($NO_WAIT, $REFUSED, %open) = (0x800, 111);
sub locate { my ($address, $port) = split /:/, $_[0]; pack_sockaddr_in($port, inet_aton($address)) }
for (map { m{^udp/(.*)} } @to) {
  socket(my $socket, AF_INET, SOCK_DGRAM, 0) or die "socket: $!\n";
  setsockopt($socket, SOL_SOCKET, SO_REUSEADDR, 1);
  bind($socket, pack_sockaddr_in(9, INADDR_ANY)) or die "cannot send from UDP port 9: $!\n";
  send($socket, 'schism', 0, locate($_));
}
my ($start, $sent, $last) = (now(), 0, 0);
while (1) {
  if ($sent < $count && now() >= $start + $sent * $gap) {
    for my $place (grep { $to[$_] !~ m{^udp/} } 0 .. $#to) {
      socket(my $socket, AF_INET, SOCK_STREAM | $NO_WAIT, 0) or die "socket: $!\n";
      $open{fileno $socket} = [$socket, $place, $sent, now()];
      delete $open{fileno $socket} unless connect($socket, locate($to[$place])) || $!{EINPROGRESS};
    }
    ($last, $sent) = (now(), $sent + 1);
  }
  my $left = ($sent < $count ? $start + $sent * $gap : $last + $wait) - now();
  last if $sent == $count && ($left <= 0 || !%open);
  my $ready = '';
  vec($ready, $_, 1) = 1 for keys %open;
  next unless select(undef, $ready, undef, $left > 0 ? $left : 0) > 0;
  my $time = now();
  for (grep { vec($ready, $_, 1) } keys %open) {
    my ($socket, $place, $sequence, $then) = @{delete $open{$_}};
    my $error = unpack 'i', getsockopt($socket, SOL_SOCKET, SO_ERROR);
    printf "%d %d %.3f %.3f\n", $place, $sequence, 1000 * ($time - $then), 1000 * ($time - $start) if !$error || $error == $REFUSED;
  }
}
