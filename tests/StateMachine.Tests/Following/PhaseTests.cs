using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Tables;

namespace WebEtcd.StateMachine.Tests.Following;

/// <summary>A copy refuses clients' changes until it has taken over.</summary>
public sealed class PhaseTests
{
    private const long Lease = 5;
    private readonly CopyingMachine _pair = new();

    private TestMachine Copy => _pair.Copy;

    [Fact]
    public void RefusesChangesUntilItHasTakenOver()
    {
        _pair.Source.Put("a");
        _pair.CopyBackup();
        Copy.Restart();
        InternalRaftRequest[] changes =
        [
            TestMachine.Of(TestMachine.PutOf("b")),
            TestMachine.Of(TestMachine.DeleteOf("a")),
            new() { Txn = TestMachine.Ops(TestMachine.Op(TestMachine.PutOf("b"))) },
            TestMachine.CompactOf(2),
            new() { LeaseGrant = new LeaseGrantRequest { ID = 1, TTL = 60 } },
            new() { LeaseRevoke = new LeaseRevokeRequest { ID = 1 } },
            new() { AuthRoleAdd = new AuthRoleAddRequest { Name = "r" } },
        ];
        EtcdError expected = EtcdErrors.FollowsAnotherCluster("http://source:2379");
        Assert.All(changes, change => Copy.Fails(expected, change));
        Assert.Equal("a", Copy.Keys("", "\0"));

        _pair.TakeOver();
        Assert.Equal(3, Copy.Put("b").Header.Revision);
        Copy.Restart();
        Copy.Put("c");
        Copy.Fails(EtcdErrors.FollowPhaseChanged, CopyingMachine.Of(new CopiedRecords()));
    }

    [Fact]
    public void LeasesExpireOnlyAfterTheTakeover()
    {
        _pair.Source.Grant(Lease, 60);
        _pair.Source.Put("a", "v", Lease);
        _pair.CopyBackup();
        Copy.Machine.Leases.Promote(0, nowMs: 0);
        var expired = new List<long>();
        Assert.Equal(0, Copy.Machine.Leases.TakeExpired(1_000_000, 10, expired));
        Assert.Equal(60, Copy.Machine.Leases.Lookup(Lease, 1_000_000, withKeys: false)!.RemainingTtlSeconds);

        _pair.TakeOver();
        Assert.Equal(0, Copy.Machine.Leases.TakeExpired(60_000, 10, expired));
        Assert.Equal(1, Copy.Machine.Leases.TakeExpired(60_001, 10, expired));
    }

    [Fact]
    public void AChangeOfPhaseNeedsTheExpectedStateAndRevision()
    {
        _pair.Source.Put("a");
        _pair.CopyBackup();
        var open = new PhaseChange { ExpectedPhase = FollowTables.Types.Phase.TakingOver, New = new FollowTables { Phase = FollowTables.Types.Phase.Independent } };
        Copy.Fails(EtcdErrors.FollowPhaseChanged, CopyingMachine.Of(open));
        open.ExpectedPhase = FollowTables.Types.Phase.Following;
        open.ExpectedRevision = 9;
        Copy.Fails(EtcdErrors.FollowPhaseChanged, CopyingMachine.Of(open));
        open.ExpectedRevision = 2;
        open.ExpectedTakeOverId = 1;
        Copy.Fails(EtcdErrors.FollowPhaseChanged, CopyingMachine.Of(open));
        open.ExpectedTakeOverId = 0;
        Copy.Do<FollowResponse>(CopyingMachine.Of(open));
    }

    [Fact]
    public void CopiesUsersAndRoles()
    {
        _pair.CopyBackup();
        _pair.Source.Do<AuthRoleAddResponse>(new InternalRaftRequest { AuthRoleAdd = new AuthRoleAddRequest { Name = "r" } });
        AuthTables users = StateTables.Parser.ParseFrom(_pair.Source.Machine.DescribeTables()).Auth;
        Copy.Do<FollowResponse>(new InternalRaftRequest { Follow = new FollowRequest { Users = users.ToByteString() } });
        Assert.Equal(_pair.Source.Machine.Auth.State.Revision, Copy.Machine.Auth.State.Revision);
        Assert.Equal(["r"], Copy.Do<AuthRoleListResponse>(new InternalRaftRequest { AuthRoleList = new AuthRoleListRequest() }).Roles);
    }

    [Fact]
    public void RemovesOnlyLeasesWithoutKeys()
    {
        _pair.Source.Grant(Lease);
        _pair.Source.Grant(Lease + 1);
        _pair.Source.Put("a", "v", Lease);
        _pair.CopyBackup();
        Copy.Do<FollowResponse>(new InternalRaftRequest { Follow = new FollowRequest { Leases = new LeaseChange { Removed = { Lease, Lease + 1 }, Granted = { new CopiedLease { Id = Lease + 2, TtlSeconds = 9 } } } } });
        Assert.Equal([Lease, Lease + 2], Copy.Machine.Leases.Records().Select(lease => lease.Id));
    }
}
