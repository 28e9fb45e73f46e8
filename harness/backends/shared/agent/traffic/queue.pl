# HOLDER COMMAND [PORTS SPARED]: delays, reorders, corrupts or holds the packets of chosen links where the kernel has no netem.
#
# The kernel queues these packets (NFQUEUE) to a server that runs in the node's network namespace. The server returns
# each one later, changed, or not before it is told to. A packet passes a stage for each kind of shaping, so kinds can be
# combined. COMMAND goes to the running server over an abstract socket, whose name belongs to the namespace; "set" starts
# a server if there is none. Then this program loads the rules that queue all links in use: with iptables, because some
# kernels lack nft's queue, and in the table "security", which nothing else uses in a container.
#
#   set KIND A B C WAY:ADDRESS...   shapes these links and no others; WAY is "in" or "out", A, B and C depend on KIND
#   release KIND                    ends a kind, and releases the packets that wait because of it
#   clear KIND                      the same, and removes the rules that are no longer needed
#   end                             ends all kinds
#   counts                          lines "KIND WAY:ADDRESS PACKETS TOUCHED"
#
# With PORTS, the namespace is that of a user's host. Only packets of these ports are queued then, and none of the SPARED
# ones. The rules are in chains of their own, and connections stay tracked, because the host's firewall may rely on that.
#
# If the server dies, packets pass (--queue-bypass). It ends by itself when HOLDER, the process that owns the namespace,
# is gone.

use strict; use Socket qw(:all);
my ($holder, $command, $ports, $spared) = @ARGV;
my ($number, $name) = (7, pack_sockaddr_un("\0schism-queue"));
my ($queue, %kinds, %waiting_of, @waiting, @held);

# ---- requests to the server, and the rules that queue packets

# Any user of a host can use an abstract name, so each end checks that the other has its own user.
sub is_own { (unpack 'iI', getsockopt($_[0], SOL_SOCKET, 17))[1] == $> }

sub ask {
  my ($line, $all) = ($_[0], '');
  socket(my $to, AF_UNIX, SOCK_STREAM, 0) or die "socket: $!";
  connect($to, $name) && is_own($to) or return undef;
  syswrite($to, "$line\n");
  1 while sysread($to, $all, 65536, length $all);
  $all;
}

# Generates nft rules that exempt these links from connection tracking. Conntrack would otherwise drop the packets of a new
# flow that are queued together with its first packet.
sub untracked {
  my @ends = @_;
  my @chains = map {
    my ($way, $hook, $side) = @$_;
    my @addresses = map { /^$way:(.*)/ ? $1 : () } @ends;
    my @rules = map { (/:/ ? 'ip6' : 'ip') . " $side $_ notrack\n" } @addresses;
    "chain $hook {\ntype filter hook $hook priority -300\n@{[join '', @rules]}}\n";
  } (['in', 'prerouting', 'saddr'], ['out', 'output', 'daddr']);
  "table inet schism_queue {}\nflush table inet schism_queue\ntable inet schism_queue {\n@{[join '', @chains]}}\n";
}

sub queued {
  my ($six, @ends) = @_;
  my @rules = map {
    my ($way, $address) = /^(in|out):(.*)/;
    my ($chain, $side) = $way eq 'in' ? ('INPUT', '-s') : ('OUTPUT', '-d');
    ($address =~ /:/ ? 1 : 0) == $six
      ? "-A $chain $side $address -j NFQUEUE --queue-num $number --queue-bypass\n" : ();
  } @ends;
  unshift @rules, map {
    my $chain = $_;
    map { "-A $chain -p icmpv6 --icmpv6-type neighbour-$_ -j RETURN\n" } qw(solicitation advertisement);
  } qw(INPUT OUTPUT) if $six && @rules;
  "*security\n:INPUT ACCEPT [0:0]\n:OUTPUT ACCEPT [0:0]\n-F\n@{[join '', @rules]}COMMIT\n";
}

my %own_chains = (INPUT => 'schism-in', OUTPUT => 'schism-out');

sub has_jump { system("iptables-nft -t security -C $_[0] -j $own_chains{$_[0]} 2>/dev/null") == 0 }

# Declaring a chain empties it.
sub in_own_chains { join "\n", '*security', map({ ":$_ - [0:0]" } values %own_chains), @_, "COMMIT\n" }

sub queued_on_host {
  my $either = sub { map { ("--sport $_", "--dport $_") } split /,/, $_[0] };
  my @rules = map { my $chain = $_; map { "-A $chain -p tcp $_ -j RETURN" } $either->($spared) } values %own_chains;
  for (@_) {
    my ($way, $address) = /^(in|out):(.*)/;
    my $start = "-A schism-$way " . ($way eq 'in' ? '-s' : '-d') . " $address";
    push @rules, map { "$start $_ -j NFQUEUE --queue-num $number --queue-bypass" }
      map { ("-p tcp $_", "-p udp $_") } $either->($ports);
  }
  in_own_chains(@rules, map { "-A $_ -j $own_chains{$_}" } grep { !has_jump($_) } keys %own_chains);
}

sub unload_on_host {
  my ($verb) = @_;
  my @deletions = map { ((has_jump($_) ? "-D $_ -j $own_chains{$_}" : ()), "-X $own_chains{$_}") } keys %own_chains;
  open(my $load, '|-', 'iptables-nft-restore -n') or die "iptables-nft-restore: $!";
  syswrite($load, in_own_chains($verb eq 'delete' ? @deletions : ()));
  close $load or die "cannot delete the rules of queues\n";
  # iptables has made the table for our sake, unless it holds something else.
  my $empty = qr/^\s*(table .*|chain (INPUT|FORWARD|OUTPUT) \{|type .* policy accept;|\}|)$/;
  system 'nft delete table ip security 2>/dev/null' if $verb eq 'delete' && !grep { !/$empty/ } `nft list table ip security 2>&1`;
}

# The kernel drops all queued packets when a chain is deleted. So this keeps the chains (-n), and replaces only their rules.
sub load {
  my @loads = map {
    my ($program, $text) = @$_;
    open(my $load, '|-', $program) or die "$program: $!";
    syswrite($load, $text);
    $load;
  } $ports ? ['iptables-nft-restore -n', queued_on_host(@_)] : (
    ['nft -f -', untracked(@_)],
    ['iptables-nft-restore -n', queued(0, @_)],
    -e '/proc/sys/net/ipv6' ? ['ip6tables-nft-restore -n', queued(1, @_)] : (),
  );
  for (@loads) { close $_ or die "cannot load the rules of queues\n" }
}

# Runs "flush" or "delete" on all tables.
sub unload {
  my ($verb) = @_;
  return unload_on_host($verb) if $ports;
  open(my $nft, '|-', 'nft -f -') or die "nft: $!";
  my @tables = ('ip security', 'ip6 security', 'inet schism_queue');
  syswrite($nft, join '', map { "table $_ {}\n$verb table $_\n" } @tables);
  close $nft or die "cannot delete the rules of queues\n";
}

# ---- netlink: messages to the kernel's queue (linux/netfilter/nfnetlink_queue.h)
# Message types: 0 a packet, 1 a verdict, 2 configuration. Attributes of a packet: 1 header, 2 verdict, 10 payload.
# Attributes of the configuration: 1 bind, 2 how much of a packet is copied, 3 length of the queue, 4 and 5 flags.

sub attribute {
  my ($type, $data) = @_;
  pack('SS', 4 + length $data, $type) . $data . "\0" x (-length($data) % 4);
}

sub post {
  my ($type, $flags, $payload) = @_;
  my $body = pack('CCn', 0, 0, $number) . $payload;
  send($queue, pack('LSSLL', 16 + length $body, 3 << 8 | $type, $flags, 0, 0) . $body, 0);
}

sub insist {
  post(2, 5, $_[0]);
  recv($queue, my $answer, 65536, 0);
  my ($type, $error) = unpack 'x4 S x10 l', $answer;
  if ($type == 2 && $error) { $! = -$error; die "the kernel queues no packets: $!\n" }
}

# Tells the kernel how much of each packet to copy to us. Corruption needs whole packets with their checksums, so it also
# makes the kernel split large (GSO) segments. All other kinds need only the IP header.
sub set_mode {
  my $bytes = $kinds{corrupt} ? 0xffff : 40;
  post(2, 1, attribute(2, pack 'NC', $bytes, 2));
  post(2, 1, attribute(4, pack 'N', 4) . attribute(5, pack 'N', $kinds{corrupt} ? 0 : 4));
}

sub open_queue {
  socket($queue, 16, SOCK_RAW, 12) or die "netlink: $!";
  setsockopt($queue, SOL_SOCKET, 33, pack 'i', 16 << 20);
  setsockopt($queue, 270, 5, pack 'i', 1);
  bind($queue, pack 'SSLL', 16, 0, 0, 0) or die "netlink: $!";
  insist(attribute(1, pack 'CCn', 1, 0, 2));
  post(2, 1, attribute(3, pack 'N', 100_000));
}

sub verdict {
  my ($id, $changed) = @_;
  post(1, 1, attribute(2, pack 'NN', 1, $id) . (defined $changed ? attribute(10, $changed) : ''));
}

# ---- stages

# A random deviation with mean 0; normal and pareto have the standard deviation 1.

sub deviate {
  my ($kind) = @_;
  return 2 * rand() - 1 if $kind eq 'uniform';
  return sqrt(-2 * log(1 - rand)) * cos(6.283185307 * rand) if $kind eq 'normal';
  return ((1 - rand) ** (-1 / 3) - 1.5) / 0.866;
}

# Counts a packet for one kind of shaping. Returns that kind's parameters if it applies to the packet, and otherwise nothing.
sub stage {
  my ($kind, $end) = @_;
  my $stage = $kinds{$kind} && $kinds{$kind}{$end} or return;
  $stage->{packets}++;
  return if ($kind eq 'corrupt' || $kind eq 'reorder') && rand(100) >= $stage->{values}[0];
  $stage->{touched}++;
  return @{$stage->{values}};
}

sub packet {
  my ($id, $hook, $bytes) = @_;
  my ($in, $four) = ($hook == 1, ord($bytes) >> 4 == 4);
  my ($start, $size) = $four ? ($in ? 12 : 16, 4) : ($in ? 8 : 24, 16);
  my $address = inet_ntop($four ? AF_INET : AF_INET6, substr $bytes, $start, $size);
  my $end = ($in ? 'in:' : 'out:') . $address;
  my ($due, $changed) = (0);
  if (stage('corrupt', $end)) {
    my $header = $four ? 4 * (ord($bytes) & 15) : 40;
    my $at = $header + int rand(length($bytes) - $header);
    substr($bytes, $at, 1) ^= chr(1 << int rand 8) if $at < length $bytes;
    $changed = $bytes;
  }
  if (my ($ms, $jitter, $kind) = stage('delay', $end)) {
    my $wait = $ms + ($jitter > 0 ? $jitter * deviate($kind) : 0);
    $due += $wait / 1000 if $wait > 0;
  }
  if (my (undef, $gap) = stage('reorder', $end)) { $due += $gap / 1000 }
  if (defined(my $is_held = (stage('hold', $end))[0])) { push @held, [0, $id, $changed] }
  elsif ($due <= 0) { verdict($id, $changed) }
  else { await([now() + $due, $id, $changed]) }
}

# Inserts a packet into @waiting, which is sorted by release time. Most packets belong at the end, so that is tried first.
sub await {
  my ($packet) = @_;
  my ($low, $high) = (0, scalar @waiting);
  if (!@waiting || $waiting[-1][0] <= $packet->[0]) { push @waiting, $packet; return }
  while ($low < $high) {
    my $middle = ($low + $high) >> 1;
    if ($waiting[$middle][0] <= $packet->[0]) { $low = $middle + 1 } else { $high = $middle }
  }
  splice @waiting, $low, 0, $packet;
}

sub receive {
  defined recv($queue, my $data, 131072, $_[0] || 0) or return 0;
  my $at = 0;
  while ($at + 16 <= length $data) {
    my ($length, $type) = unpack "x$at LS", $data;
    last if $length < 16;
    if ($type == 3 << 8) {
      my ($id, $hook, $bytes, $next) = (undef, 0, '', $at + 20);
      while ($next + 4 <= $at + $length) {
        my ($size, $kind) = unpack "x$next SS", $data;
        last if $size < 4;
        $kind &= 0x7fff;
        ($id, $hook) = unpack 'x' . ($next + 4) . ' N x2 C', $data if $kind == 1;
        $bytes = substr $data, $next + 4, $size - 4 if $kind == 10;
        $next += $size + 3 & ~3;
      }
      if (length $bytes) { packet($id, $hook, $bytes) } elsif (defined $id) { verdict($id) }
    }
    $at += $length + 3 & ~3;
  }
  1;
}

sub release { verdict($_->[1], $_->[2]) for splice @{$_[0]} }

# ---- the server

sub canonical {
  my ($way, $address) = $_[0] =~ /^(in|out):(.*)/;
  my $family = $address =~ /:/ ? AF_INET6 : AF_INET;
  "$way:" . inet_ntop($family, inet_pton($family, $address));
}

sub ends {
  my %ends;
  $ends{$_} = 1 for map { keys %$_ } values %kinds;
  join ' ', sort keys %ends;
}

sub obey {
  my ($verb, $kind, @rest) = split / /, $_[0];
  if ($verb eq 'set') {
    my @values = splice @rest, 0, 3;
    $kinds{$kind} = { map { canonical($_) => { values => [@values], packets => 0, touched => 0 } } @rest };
    set_mode();
    return ends();
  }
  if ($verb eq 'release' || $verb eq 'clear') {
    delete $kinds{$kind};
    release($kind eq 'hold' ? \@held : \@waiting);
    set_mode();
    return ends();
  }
  return join '', map {
    my $kind = $_;
    map { "$kind $_ $kinds{$kind}{$_}{packets} $kinds{$kind}{$_}{touched}\n" } sort keys %{$kinds{$kind}};
  } sort keys %kinds if $verb eq 'counts';
  '';
}

sub serve {
  my ($listen) = @_;
  while (1) {
    my $time = now();
    while (@waiting && $waiting[0][0] <= $time) { my $packet = shift @waiting; verdict($packet->[1], $packet->[2]) }
    my $left = @waiting ? $waiting[0][0] - $time : 1;
    my $ready = '';
    vec($ready, fileno $_, 1) = 1 for $queue, $listen;
    my $found = select($ready, undef, undef, $left > 1 ? 1 : $left);
    if ($found <= 0) { last unless -d "/proc/$holder"; next }
    receive() if vec($ready, fileno $queue, 1);
    next unless vec($ready, fileno $listen, 1) && accept(my $asks, $listen);
    next unless is_own($asks);
    my $line = '';
    while ($line !~ /\n/ && sysread($asks, $line, 65536, length $line)) {}
    chomp $line;
    return drain() if $line eq 'end';
    my $answer = obey($line);
    syswrite($asks, $answer) if length $answer;
    close $asks;
  }
  drain();
}

sub drain {
  release(\@waiting); release(\@held);
  1 while receive(64);
}

sub start {
  socket(my $listen, AF_UNIX, SOCK_STREAM, 0) or die "socket: $!";
  bind($listen, $name) or die "bind: $!";
  listen($listen, 16);
  open_queue();
  defined(my $child = fork) or die "fork: $!";
  return if $child;
  setpgrp;
  $0 = "schism-queue $holder";
  open(STDIN, '<', '/dev/null'); open(STDOUT, '>', '/dev/null'); open(STDERR, '>', '/dev/null');
  chdir '/';
  serve($listen);
  exit 0;
}

$SIG{PIPE} = 'IGNORE';
start() if !defined ask('ping') && $command =~ /^set /;
my $answer = ask($command);
exit 0 if $command =~ /^release / || $ports && !defined $answer && $command =~ /^clear /;
if ($command eq 'counts') { print $answer if defined $answer; exit 0 }
# The server must empty its queue after the last rule has gone, and before the chains go.
if (length $answer) { load(split / /, $answer) } else { unload('flush'); ask('end'); unload('delete') }
