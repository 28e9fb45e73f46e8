# Tests whether NFQUEUE can corrupt packets here. The arguments are the command that runs queue.pl. Run it in a new network
# namespace.
#
# In a user namespace, newer kernels drop modified packets, so a rootless engine would lose them instead of corrupting them.

use Socket;
sub queue { system(@ARGV, $$, $_[0]) == 0 or exit 1 }
sub count_sent {
  open(my $devices, '<', '/proc/self/net/dev') or exit 1;
  (map { /^\s*lo:\s*\d+\s+(\d+)/ } <$devices>)[0];
}

queue('set corrupt 100 - - out:127.0.0.2');
socket(my $socket, AF_INET, SOCK_DGRAM, 0) or exit 1;
send($socket, 'x' x 1000, 0, pack_sockaddr_in(9, inet_aton('127.0.0.2')));
# Wait for the packet to be handled: the queue server passes it on before it answers this request.
queue('counts');
my $sent = count_sent();
queue('clear corrupt');
exit !$sent;
