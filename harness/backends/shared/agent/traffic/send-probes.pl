# PORT ADDRESS...: sends one UDP packet to each address, IPv4 or IPv6, and waits for nothing.

# Loads only the compiled part of Socket: its Perl part takes ten times as long as the rest of this program.
my ($library) = grep { -f } map { "$_/auto/Socket/Socket.so" } @INC;
DynaLoader::boot_DynaLoader('DynaLoader');
my $boot = DynaLoader::dl_find_symbol(DynaLoader::dl_load_file($library, 0), 'boot_Socket');
DynaLoader::dl_install_xsub('Socket::bootstrap', $boot)->('Socket');
my $port = shift;
for my $address (@ARGV) {
  my $six = $address =~ /:/;
  my $family = $six ? Socket::AF_INET6() : Socket::AF_INET();
  socket(my $socket, $family, Socket::SOCK_DGRAM(), 0) or next;
  my $host = Socket::inet_pton($family, $address);
  my $to = $six ? Socket::pack_sockaddr_in6($port, $host) : Socket::pack_sockaddr_in($port, $host);
  send($socket, 'schism', 0, $to);
}
