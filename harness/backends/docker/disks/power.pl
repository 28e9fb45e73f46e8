# VERB MOUNT-OPTIONS [JAIL DEVICE]...: "fail" makes file systems answer every access with EIO, "remount" repairs them,
# and "lose" simulates a power failure. It prints whether a write without a sync was lost (0 or 1), whether a synced
# write was kept, and how many files and bytes of the node went back to an older state.
#
# The ioctl FS_IOC_SHUTDOWN, without a flush of the log, makes a file system forget what is not on its disk. It then
# answers EIO until its last mount is gone and it is mounted again. The engine may need some ms after a node's end to
# unmount its own; until then mounting finds the failed file system, and is tried again.
#
# This program needs the right to mount. It opens only the mount point, and leaves all files to commands in the jail.

use strict;
my ($verb, $options, %device) = @ARGV;

sub shut_down {
  open(my $folder, '<', "$_[0]/data") or die "$_[0]: $!\n";
  my $without_flush = pack('L', 2);
  ioctl($folder, 0x8004587d, $without_flush) or die "cannot shut down $_[0]: $!\n";
}

sub said { my $text = qx($_[0] 2>&1); return $? ? $text || 'failed' : '' }

sub is_mounted { (stat "$_[0]/data")[0] != (stat $_[0])[0] }

# Runs a shell script in a jail, and returns its output; undefined if it fails.
sub jailed {
  my ($jail, $script) = @_;
  open(my $output, '-|', "$jail/enter", 'sh', '-c', $script) or die "$jail/enter: $!\n";
  my $text = do { local $/; <$output> } // '';
  return close $output ? $text : undef;
}

# The test files have fresh names and are created exclusively, because the node may have put a symlink or pipe anywhere.
my ($well, $lost, $kept) = map { "/data/.schism-$_-$$" } qw(well unsynced synced);
sub put { my ($path, $flags) = @_; "dd if=/dev/zero of=$path bs=4k count=1 status=none conv=excl" . ($flags // '') }

sub is_well { defined jailed($_[0], "dd if=/dev/null of=$well conv=excl 2>/dev/null && rm $well") }

sub remount {
  my ($jail) = @_;
  my ($folder, $device) = ("$jail/data", $device{$jail});
  # Keep the loop device open during the remount. It would otherwise be released by the umount.
  open(my $held, '<', $device) or die "$device: $!\n";
  my $problem = '';
  for my $try (1 .. 40) {
    $problem = is_mounted($jail) ? said("umount '$folder'") : '';
    $problem ||= said("mount -t ext4 -o $options '$device' '$folder'");
    return if !$problem && is_well($jail);
    $problem ||= 'the file system is still in use';
    select(undef, undef, undef, 0.05);
  }
  die "$jail: $problem\n";
}

# Maps the path of each data file to its size and modification time.
sub listing {
  my $found = jailed($_[0], q{find /data -type f -printf '%P\t%s\t%T@\0'}) // '';
  return { map { /(.*)\t(.*)\t(.*)/s; ($1, [$2, $3]) } split /\0/, $found };
}

sub fail_after {
  my ($jail, $script) = @_;
  jailed($jail, $script) // die "cannot write to $jail\n";
  shut_down($jail);
  remount($jail);
}

sub power_failure {
  my ($jail) = @_;
  my $before = listing($jail);
  fail_after($jail, put($lost));
  my $after = listing($jail);
  my ($files, $bytes) = (0, 0);
  for (keys %$before) {
    my ($size, $time) = $after->{$_} ? @{$after->{$_}} : (0, '');
    $files++ if $size != $before->{$_}[0] || $time ne $before->{$_}[1];
    $bytes += $before->{$_}[0] - $size if $size < $before->{$_}[0];
  }
  my $is_lost = !$after->{substr $lost, length '/data/'};
  # A second failure shows that a synced write survives.
  fail_after($jail, "rm -f $lost && " . put($kept, ',fsync') . ' && ' . put($lost));
  my $left = jailed($jail, "stat -c %s $kept $lost 2>/dev/null; rm -f $kept $lost; sync -f /data");
  printf '%d %d %d %d', $is_lost, $left eq "4096\n", $files, $bytes;
}

if ($verb eq 'fail') { shut_down($_) for keys %device }
elsif ($verb eq 'remount') { remount($_) for keys %device }
else { power_failure($_) for keys %device }
