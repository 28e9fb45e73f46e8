# The far end of the tunnel. It runs in a container beside the nodes, opens TCP connections for the controller, and carries
# them all over its standard input and output. multiplexer.ts describes the frames.

use strict;
use Errno;
use Fcntl qw(F_SETFL O_NONBLOCK);
use Socket qw(:DEFAULT AF_INET6 IPPROTO_TCP TCP_NODELAY inet_pton pack_sockaddr_in6);
$SIG{PIPE} = 'IGNORE';

my $window = shift;
my ($input, $output, %streams) = ('', '');

sub emit { $output .= pack('a N N/a*', $_[0], $_[1], $_[2] // '') }
sub must_wait { $!{EAGAIN} || $!{EINTR} }
sub error_name { (sort grep { $!{$_} } keys %!)[0] // 'EIO' }

# Returns a socket, and the address that a text "HOST PORT" stands for.
sub socket_for {
  my ($type, $host, $port) = ($_[0], split / /, $_[1]);
  my $family = $host =~ /:/ ? AF_INET6 : AF_INET;
  socket(my $socket, $family, $type, 0) or return;
  fcntl($socket, F_SETFL, O_NONBLOCK);
  my $packed = inet_pton($family, $host);
  return ($socket, $family == AF_INET ? pack_sockaddr_in($port, $packed) : pack_sockaddr_in6($port, $packed));
}

# Ends a stream because of the error in $!.
sub fail {
  emit('R', $_[0], error_name());
  delete $streams{$_[0]};
}

sub open_stream {
  my ($id, $target) = @_;
  my ($socket, $address) = socket_for(SOCK_STREAM, $target);
  return fail($id) unless $socket;
  setsockopt($socket, IPPROTO_TCP, TCP_NODELAY, 1);
  return fail($id) unless connect($socket, $address) || $!{EINPROGRESS};
  $streams{$id} = { socket => $socket, connecting => 1, unsent => '', credit => $window, passed => 0 };
}

sub finish_connecting {
  my ($id, $stream) = @_;
  my $error = unpack('i', getsockopt($stream->{socket}, SOL_SOCKET, SO_ERROR));
  if ($error) { $! = $error; return fail($id) }
  $stream->{connecting} = 0;
  emit('C', $id);
}

sub send_unsent {
  my ($id, $stream) = @_;
  if (length $stream->{unsent}) {
    my $count = syswrite($stream->{socket}, $stream->{unsent});
    return if !defined $count && must_wait();
    # If the node's side has already ended, fail now. Otherwise keep reading, to deliver what the node sent before its reset.
    return fail($id) if !defined $count && $stream->{node_ended};
    # Remember the error for the reading side, because the kernel reports it only once. After EPIPE, a clean end is correct.
    $stream->{error} ||= $! + 0 if !defined $count && !$!{EPIPE};
    $count //= length $stream->{unsent};
    substr($stream->{unsent}, 0, $count) = '';
    if (($stream->{passed} += $count) >= $window / 4) {
      emit('A', $id, $stream->{passed});
      $stream->{passed} = 0;
    }
  }
  return if length $stream->{unsent} || !$stream->{client_ended};
  shutdown($stream->{socket}, 1);
  delete $streams{$id} if $stream->{node_ended};
}

sub receive {
  my ($id, $stream) = @_;
  my $count = sysread($stream->{socket}, my $data, 65536);
  return must_wait() || fail($id) unless defined $count;
  $stream->{credit} -= $count;
  return emit('D', $id, $data) if $count;
  if ($stream->{error}) { $! = $stream->{error}; return fail($id) }
  emit('E', $id);
  $stream->{node_ended} = 1;
  send_unsent($id, $stream);
}

sub handle {
  my ($type, $id, $body) = @_;
  return emit('P', $id) if $type eq 'P';
  return open_stream($id, $body) if $type eq 'O';
  if ($type eq 'U') {
    my ($socket, $address) = socket_for(SOCK_DGRAM, $body);
    return $socket && send($socket, 'schism', 0, $address);
  }
  my $stream = $streams{$id} or return;
  return $stream->{credit} += $body if $type eq 'A';
  if ($type eq 'R') {
    setsockopt($stream->{socket}, SOL_SOCKET, SO_LINGER, pack('ii', 1, 0));
    return delete $streams{$id};
  }
  if ($type eq 'D') { $stream->{unsent} .= $body } else { $stream->{client_ended} = 1 }
  send_unsent($id, $stream);
}

sub read_frames {
  exit 0 unless sysread(STDIN, $input, 262144, length $input);
  while (length $input >= 9) {
    my ($type, $id, $length) = unpack('a N N', $input);
    last if length $input < 9 + $length;
    handle($type, $id, substr(substr($input, 0, 9 + $length, ''), 9));
  }
}

while (1) {
  my ($readable, $writable) = ('', '');
  vec($readable, 0, 1) = 1;
  for my $stream (values %streams) {
    my $number = fileno $stream->{socket};
    vec($writable, $number, 1) = 1 if $stream->{connecting} || length $stream->{unsent};
    vec($readable, $number, 1) = 1 if !$stream->{connecting} && !$stream->{node_ended} && $stream->{credit} > 0;
  }
  next if select($readable, $writable, undef, undef) < 0;
  for my $id (keys %streams) {
    my $stream = $streams{$id};
    my $number = fileno $stream->{socket};
    if (vec($writable, $number, 1)) { $stream->{connecting} ? finish_connecting($id, $stream) : send_unsent($id, $stream) }
    receive($id, $stream) if vec($readable, $number, 1) && $streams{$id};
  }
  read_frames() if vec($readable, 0, 1);
  substr($output, 0, syswrite(STDOUT, $output) // exit 1) = '' while length $output;
}
