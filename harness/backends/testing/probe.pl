# The program of each node in fault-table.virtual-time.docker.test.ts. The victim only serves. The witness opens
# connections to it, and says what it sees of them while a fault acts.
#
#   probe.pl            runs the node
#   probe.pl WORD...    sends a command to this node: `open` with the connections, or `look` with pairs of a sense and
#                       the expected result. That result only decides how long the witness waits.
use strict;
use IO::Handle;
use IO::Socket::INET;
use Socket qw(:all);

my %PORT = (echo => 80, unread => 81, commands => 82);
my ($SILENT_S, $LATE_S, $PATIENCE_S) = (0.1, 0.25, 15);

sub connect_to { IO::Socket::INET->new(PeerAddr => $_[0], PeerPort => $_[1], Proto => $_[2] // 'tcp') or die "$@\n" }
if (@ARGV) {
  my $node = connect_to('127.0.0.1', $PORT{commands});
  print $node "@ARGV\n";
  print <$node>;
  exit;
}

sub error_name { (sort grep { $!{$_} } keys %!)[0] }
sub slurp { open my $file, '<', $_[0] or return ''; local $/; <$file> }
sub note { open my $file, '>>', '/journal' or die; print $file "@_\n" }

sub is_ready {
  my ($socket, $seconds, $to_write) = @_;
  vec(my $bits = '', fileno $socket, 1) = 1;
  0 < ($to_write ? select(undef, $bits, undef, $seconds) : select($bits, undef, undef, $seconds));
}

sub receive {
  my ($socket, $seconds) = @_;
  return 'silent' unless is_ready($socket, $seconds);
  my $size = sysread $socket, my $data, 999;
  $size ? $data : defined $size ? 'EOF' : error_name();
}

# The victim

sub write_synced {
  open my $file, '>>', $_[0] or return error_name();
  for (1 .. $_[1]) { syswrite $file, 'x' x 4096 or return error_name() }
  $file->sync or return error_name();
  open my $folder, '<', '/data' or return error_name();
  $folder->sync ? 'written' : error_name();
}

sub answer {
  my ($socket, $question) = @_;
  if ($question =~ /^write (\d+)/) {
    # A stalled disk must not stop the other answers.
    return if fork;
    syswrite $socket, write_synced('/data/log', $1);
    kill KILL => $$;
  }
  unlink '/journal' if $question eq 'begin';
  syswrite $socket,
      $question eq 'begin'   ? write_synced('/data/synced', 1)
    : $question eq 'time'    ? time
    : $question eq 'file'    ? (-s '/data/synced' ? 'kept' : 'gone')
    : $question eq 'journal' ? slurp('/journal') =~ s/^(.*\n)\1+/$1/mgr =~ s/\n(?=.)/,/gr =~ s/\n//r || 'none'
    :                          $question;
}

# The witness

my ($address, %held, %ended, $is_pinging);

sub dial {
  my ($seconds) = @_;
  my $socket = IO::Socket::INET->new(Proto => 'tcp', Blocking => 0);
  connect $socket, pack_sockaddr_in($PORT{echo}, inet_aton($address));
  return 'silent' unless is_ready($socket, $seconds, 1);
  $! = $socket->sockopt(SO_ERROR) and return error_name();
  $socket;
}

sub ask {
  my ($question, $seconds) = @_;
  my $socket = dial($PATIENCE_S);
  return $socket unless ref $socket;
  syswrite $socket, $question;
  receive($socket, $seconds // $PATIENCE_S);
}

sub look_up {
  my ($error, @found) = getaddrinfo($_[0], undef, { family => AF_INET, socktype => SOCK_STREAM });
  return $error == EAI_AGAIN ? 'EAI_AGAIN' : "$error" if $error;
  my %distinct = map { $_->{addr} => 1 } @found;
  scalar keys %distinct;
}

sub open_connections {
  (%held, %ended, $is_pinging) = ();
  $address //= inet_ntoa(inet_aton('victim'));
  for (1 .. 10 * $PATIENCE_S) { ask('begin') eq 'written' ? last : select undef, undef, undef, 0.1 }
  for my $name (@_) {
    my $socket = $held{$name} = connect_to($address, $PORT{ $name eq 'unread' ? 'unread' : 'echo' });
    syswrite $socket, $name;
    receive($socket, $PATIENCE_S) unless $name eq 'unread';
    $socket->sockopt(SO_KEEPALIVE, 1) if $name eq 'patient';
    my $probes = { keepalive => 100, impatient => 1 }->{$name} or next;
    setsockopt $socket, IPPROTO_TCP, $_, 1 for TCP_KEEPIDLE, TCP_KEEPINTVL;
    setsockopt $socket, IPPROTO_TCP, TCP_KEEPCNT, $probes;
    $socket->sockopt(SO_KEEPALIVE, 1);
  }
  # The victim accepts in order, so it now has all of them.
  ask('ready');
}

# Reads a connection up to its end, and lists what has come.
sub watch {
  my ($name, $seconds) = @_;
  until ($ended{$name} =~ /E[A-Z]+$/) {
    my $next = receive($held{$name}, $seconds);
    return $ended{$name} // $next if $next eq 'silent';
    $ended{$name} = join ',', $ended{$name} // (), $next;
  }
  $ended{$name};
}

sub send_datagrams {
  my ($count, $seconds, $expected) = @_;
  my $socket = connect_to($address, $PORT{echo}, 'udp');
  syswrite $socket, $_ for 1 .. $count;
  my @answers = receive($socket, $seconds);
  push @answers, receive($socket, $seconds) while @answers < $expected && $answers[-1] =~ /^\d/;
  @answers;
}

sub read_clock {
  my $ahead = ask('time') - time;
  $ahead > 900 ? 'far-ahead' : $ahead > 0 ? 'ahead' : 'right';
}

my %SENSES = (
  lookup   => sub { look_up('victim') },
  replicas => sub { look_up('service') },
  connect  => sub { my $socket = dial(@_); ref $socket ? 'accepted' : $socket },
  (map { my $name = $_; $name => sub { watch($name, @_) } } qw(idle farewell unread keepalive patient impatient)),
  send => sub {
    return $ended{send} if $ended{send};
    $is_pinging ||= syswrite $held{send}, 'echo' or return $ended{send} = error_name();
    my $result = receive($held{send}, @_);
    $is_pinging = $result eq 'silent';
    $ended{send} = $result if $result =~ /^E/;
    $result;
  },
  delay    => sub { ref dial($LATE_S) ? 'prompt' : 'late' },
  datagram => sub { join(',', send_datagrams(1, $_[0], 1)) =~ s/1/echo/r },
  copies   => sub { join(',', send_datagrams(1, $_[0], 2)) =~ s/1/echo/gr },
  order    => sub { "@{[ send_datagrams(20, $_[0], 20) ]}" eq "@{[ 1 .. 20 ]}" ? 'in-order' : 'reordered' },
  clock    => \&read_clock,
  'clock-again' => \&read_clock,
  write    => sub { ask('write 1', @_) },
  'large-write' => sub { ask('write 64', $LATE_S) eq 'silent' ? 'late' : 'prompt' },
  file     => sub { ask('file') },
  journal  => sub { ask('journal') },
);

# A busy host only makes the results come later. So silence is checked briefly, and all else until a distant deadline.
sub look {
  my ($sense, $expected) = split /=/, $_[0];
  return $SENSES{$sense}->($SILENT_S) if $expected eq 'silent';
  for (my $deadline = time + $PATIENCE_S; ; select undef, undef, undef, 0.03) {
    my $seen = $SENSES{$sense}->($PATIENCE_S);
    return $seen if $seen eq $expected || time >= $deadline;
  }
}

sub obey {
  my ($socket) = @_;
  my ($verb, @words) = split ' ', <$socket>;
  print $socket eval { $verb eq 'open' ? open_connections(@words) : join "\n", map { look($_) } @words } // $@;
}

my %listeners = map { $_ => IO::Socket::INET->new(LocalPort => $PORT{$_}, Listen => 999, ReuseAddr => 1) } keys %PORT;
my $datagrams = IO::Socket::INET->new(LocalPort => $PORT{echo}, Proto => 'udp');
my (%served, @unread, $farewell);
@SIG{qw(PIPE CHLD)} = ('IGNORE') x 2;
$SIG{$_} = sub { note("SIG$_[0]") } for qw(HUP INT CONT);
$SIG{TERM} = sub { note('SIGTERM'); syswrite $farewell, 'bye' if $farewell; exit };
note('start');
while (1) {
  my $bits = '';
  vec($bits, fileno $_, 1) = 1 for $datagrams, values %listeners, values %served;
  # Perl runs a handler only between two steps, so it can miss a signal that comes just before this call.
  select($bits, undef, undef, 0.5) > 0 or next;
  my $has_news = sub { vec $bits, fileno $_[0], 1 };
  push @unread, scalar $listeners{unread}->accept if $has_news->($listeners{unread});
  for my $socket (grep { $has_news->($_) } map { $served{$_} } sort keys %served) {
    sysread $socket, my $question, 999 or delete $served{ fileno $socket }, next;
    $farewell = $socket if $question eq 'farewell';
    answer($socket, $question);
  }
  if ($has_news->($listeners{echo})) { my $socket = $listeners{echo}->accept; $served{ fileno $socket } = $socket }
  if ($has_news->($datagrams)) { my $sender = recv $datagrams, my $data, 999, 0; send $datagrams, $data, 0, $sender }
  obey(scalar $listeners{commands}->accept) if $has_news->($listeners{commands});
}
