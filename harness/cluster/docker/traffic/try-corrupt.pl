# QUEUE...: succeeds if a packet goes on after the program QUEUE has changed it. Needs a network namespace of its own.
#
# Newer kernels drop such a packet in a user namespace, so a rootless engine would lose packets instead of corrupting them.

use Socket;
sub queue { system(@ARGV, $$, $_[0]) == 0 or exit 1 }
sub count_sent {
  open(my $devices, '<', '/proc/self/net/dev') or exit 1;
  (map { /^\s*lo:\s*\d+\s+(\d+)/ } <$devices>)[0];
}

queue('set corrupt 100 - - out:127.0.0.2');
socket(my $socket, AF_INET, SOCK_DGRAM, 0) or exit 1;
send($socket, 'x' x 1000, 0, pack_sockaddr_in(9, inet_aton('127.0.0.2')));
# The server passes a waiting packet on before it answers.
queue('counts');
my $sent = count_sent();
queue('clear corrupt');
exit !$sent;
