using Google.Protobuf;
using Google.Protobuf.Reflection;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.StateMachine.Apply;
using WebEtcd.Testing.State;
using static WebEtcd.StateMachine.Tests.TestMachine;

namespace WebEtcd.StateMachine.Tests.Apply;

/// <summary>
/// Applies each kind of entry, by each kind of caller, under each combination of obstacles.
/// Members of different releases apply the same log, so no expectation here may change.
/// </summary>
public sealed class AdmissionTests
{
    private const string Source = "http://source:2379";
    private const Obstacles Change = Obstacles.Copy | Obstacles.Corrupt;
    private const Obstacles All = Change | Obstacles.NoSpace | Obstacles.OverQuota;

    private static readonly EtcdError Unknown = new(StatusCode.Unknown, "etcdserver: unknown request in the log");

    private static readonly EtcdError?[] Refusals =
    [
        EtcdErrors.AuthOldRevision, EtcdErrors.FollowsAnotherCluster(Source), EtcdErrors.Corrupt,
        EtcdErrors.NoSpace, EtcdErrors.UserEmpty, EtcdErrors.PermissionDenied, Unknown,
    ];

    private static readonly (Obstacles StoppedBy, Need Need, InternalRaftRequest Request)[] Entries =
    [
        (All, Need.Write, Of(PutOf("k"))),
        (All, Need.Write, new() { Txn = Ops(Op(PutOf("k"))) }),
        (All, Need.Write, new() { Txn = new() { Success = { Op(DeleteOf("k")) }, Failure = { Op(Ops(Op(PutOf("k")))) } } }),
        (All, Need.Writer, new() { LeaseGrant = new() { ID = 2, TTL = 60 } }),
        (Change, Need.Write, Of(DeleteOf("k"))),
        (Change, Need.Write, new() { Txn = Ops(Op(DeleteOf("k"))) }),
        (Change, Need.Read, new() { Txn = Ops(Op(RangeOf("k"))) }),
        (Change, Need.Write, new() { LeaseRevoke = new() { ID = 1 } }),
        (Change, Need.Writer, new() { LeaseRevoke = new() { ID = 2 } }),
        (Change, Need.Nothing, CompactOf(2)),
        (Obstacles.Corrupt, Need.Read, new() { Range = RangeOf("k") }),
        (Obstacles.Copy, Need.Nothing, new() { LeaseCheckpoint = new() }),
        (Obstacles.Copy, Need.Root, new() { AuthEnable = new() }),
        (Obstacles.Copy, Need.Root, new() { AuthDisable = new() }),
        (Obstacles.Copy, Need.Root, new() { AuthUserAdd = new() { Name = "bo" } }),
        (Obstacles.Copy, Need.Root, new() { AuthUserDelete = new() { Name = "ann" } }),
        (Obstacles.Copy, Need.Root, new() { AuthUserChangePassword = new() { Name = "ann" } }),
        (Obstacles.Copy, Need.Root, new() { AuthUserGrantRole = new() { User = "ann", Role = "root" } }),
        (Obstacles.Copy, Need.Root, new() { AuthUserRevokeRole = new() { Name = "ann", Role = "staff" } }),
        (Obstacles.Copy, Need.Root, new() { AuthRoleAdd = new() { Name = "guests" } }),
        (Obstacles.Copy, Need.Root, new() { AuthRoleDelete = new() { Role = "staff" } }),
        (Obstacles.Copy, Need.Root, new() { AuthRoleGrantPermission = new() { Name = "staff" } }),
        (Obstacles.Copy, Need.Root, new() { AuthRoleRevokePermission = new() { Role = "staff" } }),
        (Obstacles.Copy, Need.Root, new() { NamedToken = new() { Create = new() { Id = "2", User = "root" } } }),
        (Obstacles.Copy, Need.Writer, new() { NamedToken = new() { Create = new() { Id = "2", User = "ann" } } }),
        (Obstacles.None, Need.Root, new() { NamedToken = new() { Revoke = "1" } }),
        (Obstacles.None, Need.Writer, new() { NamedToken = new() { Revoke = "2" } }),
        (Obstacles.None, Need.Root, new() { NamedToken = new() { Used = new() } }),
        (Obstacles.None, Need.Root, new() { AuthStatus = new() }),
        (Obstacles.None, Need.Root, new() { AuthUserList = new() }),
        (Obstacles.None, Need.Root, new() { AuthRoleList = new() }),
        (Obstacles.None, Need.Root, new() { AuthUserGet = new() { Name = "root" } }),
        (Obstacles.None, Need.Writer, new() { AuthUserGet = new() { Name = "ann" } }),
        (Obstacles.None, Need.Root, new() { AuthRoleGet = new() { Role = "root" } }),
        (Obstacles.None, Need.Writer, new() { AuthRoleGet = new() { Role = "staff" } }),
        (Obstacles.None, Need.Root, new() { FolderLimit = new() { Folder = Bytes("a/"), MaxBytes = 9 } }),
        (Obstacles.None, Need.Nothing, new() { Authenticate = new() { Name = "ann" } }),
        (Obstacles.None, Need.Nothing, new() { Alarm = new() }),
        (Obstacles.None, Need.Nothing, new() { ClusterVersionSet = new() { Ver = "3.5.0" } }),
        (Obstacles.None, Need.Nothing, new() { ClusterMemberAttrSet = new() }),
        (Obstacles.None, Need.Nothing, new() { DowngradeInfoSet = new() }),
        (Obstacles.None, Need.Nothing, new() { DowngradeVersionTest = new() }),
        (Obstacles.None, Need.Nothing, new() { Follow = new() { Leases = new() } }),
        (Obstacles.None, Need.LaterRelease, new()),
    ];

    public enum Caller { AuthIsOff, Anonymous, User, Root, OldRevision, ReadOnlyToken, OutdatedPassword }

    [Flags]
    private enum Obstacles { None = 0, Copy = 1, Corrupt = 2, NoSpace = 4, OverQuota = 8 }

    /// <summary>A writer is any user without a read-only token. Read and write are permissions for the key.</summary>
    private enum Need { Nothing, Writer, Read, Write, Root, LaterRelease }

    public static TheoryData<Caller> Callers => new(Enum.GetValues<Caller>());

    [Fact]
    public void Each_kind_of_request_has_an_entry()
    {
        IEnumerable<FieldDescriptor> kinds = InternalRaftRequest.Descriptor.Fields.InDeclarationOrder()
            .Where(field => field is { FieldType: FieldType.Message, Name: not ("header" or "run_step") });
        Assert.All(kinds, kind => Assert.Contains(Entries, entry => kind.Accessor.HasValue(entry.Request)));
    }

    [Theory]
    [MemberData(nameof(Callers))]
    public void The_first_obstacle_gives_the_error_and_only_the_quota_lets_the_entry_take_effect(Caller caller)
    {
        for (Obstacles present = Obstacles.None; present <= All; present++)
        {
            foreach ((Obstacles stoppedBy, Need need, InternalRaftRequest entry) in Entries)
            {
                Obstacles met = present & stoppedBy;
                EtcdError? refusal = caller == Caller.OutdatedPassword ? EtcdErrors.AuthOldRevision
                    : met.HasFlag(Obstacles.Copy) ? EtcdErrors.FollowsAnotherCluster(Source)
                    : met.HasFlag(Obstacles.Corrupt) && !present.HasFlag(Obstacles.Copy) ? EtcdErrors.Corrupt
                    : met.HasFlag(Obstacles.NoSpace) ? EtcdErrors.NoSpace
                    : DenialOf(caller, need, entry);
                bool overflows = refusal is null && met.HasFlag(Obstacles.OverQuota);
                TestMachine machine = Prepare(present, hasAuth: caller != Caller.AuthIsOff);
                InternalRaftRequest request = entry.Clone();
                request.Header = HeaderOf(caller, machine);
                ByteString before = StateOf(machine);

                ApplyResult result = machine.Apply(request);

                string name = $"{present}: {entry}";
                EtcdError? seen = Refusals.Contains(result.Error) ? result.Error : null;
                Assert.Equal((name, overflows ? EtcdErrors.NoSpace : refusal, overflows), (name, seen, result.RaisesNoSpaceAlarm));
                Assert.True(result.Error is null != result.Response is null, name);
                Assert.True(seen is null || overflows == (StateOf(machine) != before), name);
            }
        }
    }

    [Fact]
    public void A_request_fits_while_its_estimate_leaves_one_byte_of_the_quota()
    {
        var branches = new TxnRequest
        {
            Success = { Op(PutOf("a")), Op(DeleteOf("b")) },
            Failure = { Op(PutOf("a")), Op(new TxnRequest { Success = { Op(PutOf("bb")) }, Failure = { Op(PutOf("c")) } }) },
        };
        (InternalRaftRequest Request, long Bytes)[] estimates =
        [
            (Of(PutOf("key", "value")), 256 + 8),
            (new() { LeaseGrant = new() { ID = 2, TTL = 60 } }, 64),
            (new() { Txn = branches }, 256 + 2 + 256 + 3),
        ];
        foreach ((InternalRaftRequest request, long bytes) in estimates)
        {
            foreach (int spare in (int[])[0, 1])
            {
                var machine = new TestMachine(TestState.Options with { QuotaBytes = 64 + bytes + spare });
                machine.Grant(1);
                EtcdError? expected = spare == 0 ? EtcdErrors.NoSpace : null;
                Assert.Equal(expected, machine.Machine.CheckQuota(request));
                Assert.Equal(expected, machine.Apply(request).Error);
            }
        }
    }

    private static EtcdError? DenialOf(Caller caller, Need need, InternalRaftRequest request) => (caller, need) switch
    {
        (_, Need.LaterRelease) => Unknown,
        (_, Need.Nothing) => null,
        (Caller.Anonymous, _) => EtcdErrors.UserEmpty,
        (Caller.User, not Need.Writer) or (Caller.ReadOnlyToken, not Need.Read) => EtcdErrors.PermissionDenied,
        (Caller.OldRevision, Need.Read or Need.Write) => EtcdErrors.AuthOldRevision,
        (Caller.OldRevision, _) when request.NamedToken?.Create is not null => EtcdErrors.AuthOldRevision,
        _ => null,
    };

    private static RequestHeader? HeaderOf(Caller caller, TestMachine machine) => caller <= Caller.Anonymous ? null : new()
    {
        Username = caller == Caller.User ? "ann" : "root",
        AuthRevision = caller is Caller.OldRevision or Caller.OutdatedPassword ? 1 : machine.Machine.Auth.State.Revision,
        Token = caller == Caller.ReadOnlyToken ? new() { IsReadOnly = true, CheckedIndex = machine.Index } : null,
        IsOwnPassword = caller == Caller.OutdatedPassword,
    };

    private static TestMachine Prepare(Obstacles obstacles, bool hasAuth)
    {
        var copying = new FollowTables { Phase = FollowTables.Types.Phase.Following, Source = Source };
        InternalRaftRequest?[] steps =
        [
            new() { LeaseGrant = new() { ID = 1, TTL = 60 } },
            Of(PutOf("k", lease: 1)),
            new() { AuthUserAdd = new() { Name = "root" } },
            new() { AuthUserAdd = new() { Name = "ann" } },
            new() { AuthRoleAdd = new() { Name = "staff" } },
            new() { AuthUserGrantRole = new() { User = "root", Role = "root" } },
            new() { AuthUserGrantRole = new() { User = "ann", Role = "staff" } },
            new() { NamedToken = new() { Create = new() { Id = "1", User = "root", Name = "first" } } },
            hasAuth ? new() { AuthEnable = new() } : null,
            obstacles.HasFlag(Obstacles.Corrupt) ? Raise(AlarmType.Corrupt) : null,
            obstacles.HasFlag(Obstacles.NoSpace) ? Raise(AlarmType.Nospace) : null,
        ];
        var machine = new TestMachine(TestState.Options with { QuotaBytes = obstacles.HasFlag(Obstacles.OverQuota) ? 1 : 0 });
        foreach (InternalRaftRequest step in steps.OfType<InternalRaftRequest>())
        {
            Assert.True(machine.Apply(step) is { Error: null } or { RaisesNoSpaceAlarm: true });
        }

        machine.Machine.Follow.Replace(obstacles.HasFlag(Obstacles.Copy) ? copying : null);
        return machine;
    }

    private static InternalRaftRequest Raise(AlarmType type) =>
        new() { Alarm = new() { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = type, MemberID = 7 } };

    private static ByteString StateOf(TestMachine machine)
    {
        StateTables tables = StateTables.Parser.ParseFrom(machine.Machine.DescribeTables());
        tables.AppliedIndex = 0;
        return tables.ToByteString();
    }
}
