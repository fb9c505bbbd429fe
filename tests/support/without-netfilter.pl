# Runs a command under a seccomp filter that rejects netfilter's netlink sockets, which nftables needs. If the first argument is "all", the
# filter also rejects the socket option that legacy iptables uses to read a table. Works on x86-64 and arm64.
use strict;
my $rejects_all = shift eq 'all';
my ($socket, $getsockopt, $prctl) = `uname -m` =~ /x86_64/ ? (41, 55, 157) : (198, 209, 167);

sub load { pack 'SCCL', 0x20, 0, 0, shift }
sub skip_unless { pack 'SCCL', 0x15, 0, $_[1], $_[0] }
sub fail { pack 'SCCL', 0x06, 0, 0, 0x50000 | shift }
# Fails the system call if two of its arguments have the given values.
sub rule {
  my ($call, $first, $first_value, $second, $second_value, $errno) = @_;
  return load(0), skip_unless($call, 5), load(16 + 8 * $first), skip_unless($first_value, 3),
    load(16 + 8 * $second), skip_unless($second_value, 1), fail($errno);
}

my $program = join '',
  rule($socket, 0, 16, 2, 12, 93),                         # AF_NETLINK, NETLINK_NETFILTER: EPROTONOSUPPORT
  $rejects_all ? rule($getsockopt, 1, 0, 2, 64, 92) : (),  # SOL_IP, IPT_SO_GET_INFO: ENOPROTOOPT
  pack('SCCL', 0x06, 0, 0, 0x7fff0000);                    # allow
my $filter = pack 'Sx6P', length($program) / 8, $program;
syscall($prctl, 22, 2, $filter) == 0 or die "cannot install the seccomp filter: $!";
exec @ARGV or die "cannot run $ARGV[0]: $!";
