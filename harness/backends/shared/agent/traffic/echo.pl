# COUNT GAP WAIT BYTES ADDRESS...: sends COUNT echo requests to each address, GAP seconds apart, and waits up to
# WAIT seconds for the last answers. Prints "PLACE SEQUENCE MS AT" for each answer: the number of the address, the number
# of the request, the round trip and the time since the start, both in ms.
#
# One process reaches all addresses at the same time, over the kernel's ping sockets: the agent may not open raw ones.

use strict; use Socket qw(:all);
my ($count, $gap, $wait, $bytes, @to) = @ARGV;
my (@sockets, @seen, @types, $missing);
for my $place (0 .. $#to) {
  my $six = $to[$place] =~ /:/;
  my $family = $six ? AF_INET6 : AF_INET;
  socket($sockets[$place], $family, SOCK_DGRAM, $six ? 58 : 1) or die "no ping sockets here: $!\n";
  my $host = inet_pton($family, $to[$place]) or die "$to[$place] is no address\n";
  setsockopt($sockets[$place], SOL_SOCKET, SO_RCVBUF, 1 << 20);
  connect($sockets[$place], $six ? pack_sockaddr_in6(0, $host) : pack_sockaddr_in(0, $host)) or die "$to[$place]: $!\n";
  $types[$place] = $six ? 128 : 8;
}
my ($start, $sent, $last) = (now(), 0, 0);
my $padding = "\0" x ($bytes > 16 ? $bytes - 16 : 0);
$missing = $count * @to;
while (1) {
  my $time = now();
  while ($sent < $count && $time >= $start + $sent * $gap) {
    for my $place (0 .. $#to) {
      my $request = pack('CCnnnNNd', $types[$place], 0, 0, 0, $sent, $sent, 0, now()) . $padding;
      send($sockets[$place], $request, 0x40);
    }
    $last = now();
    $sent++;
  }
  my $end = $sent < $count ? $start + $sent * $gap : $missing > 0 ? $last + $wait : $last + 0.03;
  my $left = $end - now();
  last if $sent == $count && $left <= 0;
  my $ready = '';
  vec($ready, fileno $_, 1) = 1 for @sockets;
  next unless select($ready, undef, undef, $left > 0 ? $left : 0) > 0;
  for my $place (0 .. $#to) {
    next unless vec($ready, fileno $sockets[$place], 1);
    while (defined recv($sockets[$place], my $answer, 65536, 0x40)) {
      my ($sequence, undef, $then) = unpack 'x8 NNd', $answer;
      $missing-- unless $seen[$place]{$sequence}++;
      $last = now() if $missing == 0;
      printf "%d %d %.3f %.3f\n", $place, $sequence, 1000 * (now() - $then), 1000 * (now() - $start);
    }
  }
}
