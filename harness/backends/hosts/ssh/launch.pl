# The part of the agent that starts a node from its command. As in a container, the node has namespaces of its own for
# processes, mounts and its host name; it shares the host's network and files. Requests, with texts in hexadecimal digits:
#
#   define NAME USER FOLDER HOSTS COUNT VARIABLE... ARGUMENT...    describes the node; it has COUNT variables
#   data FOLDER NAME    makes the folder NAME inside FOLDER, which must be empty. The node sees it as FOLDER.
#                       So schism never deletes anything but a folder of its own. Answers that folder's real path
#   put PATH TEXT       creates a file. It replaces only a file that an earlier "put" has made
#   launch              starts the node as the job 0, and answers its pid
#   inside ARGUMENT...  runs a command as the node's user, in its namespaces

our %requests;
my (%spec, %is_own_file);
my ($NEW_MOUNTS, $NEW_NAME, $NEW_PIDS) = (0x20000, 0x4000000, 0x20000000);
my ($BIND, $ALL_SLAVES, $NO_PROGRAMS) = (0x1000, 0x84000, 0xe);

sub make_folder {
  my ($folder) = @_;
  return if $folder eq '' || -d $folder;
  make_folder($folder =~ s{/[^/]*$}{}r);
  mkdir $folder or die "cannot create $folder: $!\n";
  note(folder => $folder);
}

sub put {
  my ($path, $text) = @_;
  make_folder($path =~ s{/[^/]*$}{}r);
  unlink $path if $is_own_file{$path};
  sysopen(my $file, $path, O_WRONLY | O_CREAT | O_EXCL, 0644)
    or die $!{EEXIST} ? "$path exists, and schism replaces no file: move it away\n" : "cannot create $path: $!\n";
  my $is_written = (syswrite($file, $text) // -1) == length $text;
  note(file => $path, (stat $file)[1, 9]);
  $is_own_file{$path} = 1;
  $is_written or die "cannot write $path: $!\n";
}

sub find_user {
  my ($user, $group) = split /:/, $_[0];
  my @entry = $user =~ /^\d+$/ ? getpwuid($user) : getpwnam($user);
  my $uid = $entry[2] // ($user =~ /^\d+$/ ? $user : die "it has no user $user\n");
  my $gid = !defined $group ? $entry[3] // 0 : $group =~ /^\d+$/ ? $group : getgrnam($group) // die "it has no group $group\n";
  return (uid => $uid, gid => $gid, home => $entry[7] // '/');
}

$requests{define} = sub {
  my ($id, @texts) = @_;
  my ($name, $user, $folder, $hosts, $count, @argv) = map { from_hex($_) } @texts;
  %spec = (find_user($user), name => $name, folder => $folder);
  $spec{env} = { PATH => $ENV{PATH}, HOME => $spec{home}, HOSTNAME => $name, map { split /=/, $_, 2 } splice @argv, 0, $count };
  $spec{argv} = \@argv;
  die "it has no program $argv[0]; install the system there, because schism uses no image on hosts\n"
    unless $argv[0] =~ m{/} || grep { -x "$_/$argv[0]" } split /:/, $spec{env}{PATH};
  mkdir $home, 0700;
  put("$home/hosts", $hosts . slurp('/etc/hosts'));
  answer($id, 0, '', '');
};

$requests{data} = sub {
  my ($id, $folder, $name) = (shift, map { from_hex($_) } @_);
  make_folder($folder);
  opendir(my $listing, $folder) or die "cannot read $folder: $!\n";
  die "the data folder $folder is not empty, and schism deletes no data of yours: move it away, or use --attach\n"
    if grep { !/^(\.\.?|lost\+found)$/ } readdir $listing;
  my $own = readlink('/proc/self/fd/' . fileno $listing) . "/$name";
  note(data => $own);
  mkdir $own or die "cannot create $own: $!\n";
  chown $spec{uid}, $spec{gid}, $own;
  $spec{data} = [$own, $folder];
  answer($id, 0, $own, '');
};

$requests{put} = sub { my $id = shift; put(map { from_hex($_) } @_); answer($id, 0, '', '') };

# The arguments are copied, because Perl's syscall refuses constant strings.
sub call { my ($task, $name, @arguments) = @_; syscall(call_number($name), @arguments) >= 0 or die "cannot $task: $!\n" }

sub become_node {
  call('start a session', 'setsid');
  call('make namespaces', unshare => $NEW_MOUNTS | $NEW_NAME);
  call('separate the mounts', mount => 'none', '/', 0, $ALL_SLAVES, 0);
  call('mount /proc', mount => 'proc', '/proc', 'proc', $NO_PROGRAMS, 0);
  call('mount /etc/hosts', mount => "$home/hosts", '/etc/hosts', 0, $BIND, 0);
  call('mount the data folder', mount => @{$spec{data}}, 0, $BIND, 0) if $spec{data};
  call('set the host name', sethostname => "$spec{name}", length $spec{name});
  chdir $spec{folder} or die "cannot enter $spec{folder}: $!\n";
  $) = "$spec{gid} $spec{gid}";
  ($(, $<, $>) = @spec{qw(gid uid uid)};
  die "cannot become user $spec{uid}: $!\n" if $< != $spec{uid} || $> != $spec{uid};
  # The kernel kills the node when its parent ends. A change of the user would cancel this, so it comes last.
  call('follow the agent', prctl => 1, 9);
  %ENV = %{$spec{env}};
  exec { $spec{argv}[0] } @{$spec{argv}} or die "cannot run $spec{argv}[0]: $!\n";
}

$requests{launch} = sub {
  my ($id) = @_;
  pipe(my $told, my $tell);
  start_job(0, sub {
    $0 = 'schism-node';
    open(STDERR, '>&', STDOUT);
    my $pid = eval { call('make a namespace for processes', unshare => $NEW_PIDS); fork // die "cannot fork: $!\n" };
    become_node() if defined $pid && !$pid;
    note(started => identify($pid)) if $pid;
    syswrite($tell, $pid ? identify($pid) : $@);
    exit 126 unless $pid;
    waitpid($pid, 0);
    exit($? & 127 ? 128 + ($? & 127) : $? >> 8);
  });
  close $tell;
  sysread($told, my $said, 4096);
  die $said unless $said =~ /^(\d+):/;
  $node = $said;
  answer($id, 0, $1, '');
};

$requests{inside} = sub {
  my ($id, @argv) = (shift, map { from_hex($_) } @_);
  my ($pid) = alive($node) or die "the node does not run\n";
  start($id, '', sub {
    my ($nsenter) = grep { -x } map { "$_/nsenter" } split /:/, $ENV{PATH} or die "it has no nsenter\n";
    %ENV = %{$spec{env}};
    exec $nsenter, '-t', $pid, qw(-m -p -u -w -S), $spec{uid}, '-G', $spec{gid}, '--', @argv;
  });
};

# The login shell may have printed half a line.
syswrite(STDOUT, "\n");
serve(\&renew_lease);
