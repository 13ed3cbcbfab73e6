using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Auth;
using WebEtcd.StateMachine.Lease;
using static WebEtcd.StateMachine.Tests.TestMachine;

namespace WebEtcd.StateMachine.Tests.Auth;

/// <summary>The use of a lease needs write permission for all its keys. Their bounds spare most of that work, and change no decision.</summary>
public sealed class LeaseKeyPermissionTests
{
    private const long LeaseId = 7;
    private const long OtherLeaseId = 8;

    private readonly TestMachine _machine = new();

    private Lessor Leases => _machine.Machine.Leases;

    private AuthState State => _machine.Machine.Auth.State;

    [Fact]
    public void Keys_within_one_permission_are_not_checked_one_by_one()
    {
        Enable(("alice", "b/", "b0"));
        Attach("b/", 100);

        // A check of this key would fail after the change below.
        byte[] middle = "b/050x"u8.ToArray();
        Leases.Attach(LeaseId, UnsafeByteOperations.UnsafeWrap(middle));
        Leases.Attach(LeaseId, Bytes("c"));
        Assert.Equal(EtcdErrors.PermissionDenied, Check("alice"));
        Leases.Detach(Bytes("c"));
        Assert.Null(Check("alice"));

        middle[0] = (byte)'z';
        Attach("b/1", 100);
        Leases.Detach(Bytes("b/000"));
        Assert.Null(Check("alice"));
        Assert.Null(_machine.Machine.CheckChangePermissions(Of(PutOf("b/new", "v", LeaseId)), IdentityOf("alice")));
    }

    [Theory]
    [InlineData("b0")]
    [InlineData("b.")]
    [InlineData("c")]
    public void One_key_outside_the_permission_denies_the_lease(string key)
    {
        Enable(("alice", "b/", "b0"));
        Attach("b/", 100);
        Assert.Null(Check("alice"));

        Leases.Attach(LeaseId, Bytes(key));
        Assert.Equal(EtcdErrors.PermissionDenied, Check("alice"));

        Leases.Attach(OtherLeaseId, Bytes(key));
        Assert.Null(Check("alice"));
    }

    [Fact]
    public void Keys_in_two_permissions_pass_unless_one_lies_between_them()
    {
        Enable(("alice", "b/", "b0"), ("alice", "d/", "d0"));
        Attach("b/", 20);
        Attach("d/", 20);
        Assert.Null(Check("alice"));

        Leases.Attach(LeaseId, Bytes("c"));
        Assert.Equal(EtcdErrors.PermissionDenied, Check("alice"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Every_decision_equals_that_of_checking_each_key(int seed)
    {
        var random = new Random(seed);
        Enable(("alice", "b/", "b0"), ("bob", "b/", "b0"), ("bob", "c/", "c0"), ("carol", "b/1", "\0"), ("dave", "\0", "c"));
        string[] outliers = ["\0", "a", "b", "b/", "b0", "c", "c/1", "c0", "b/" + new string('z', 600), "z" + new string('z', 600)];
        TokenScope?[] tokens = [null, null, new("", "t", Bytes("b/"), false), new("", "t", ByteString.Empty, true)];
        HashSet<string> attached = [];
        int allowed = 0;
        for (int step = 0; step < 3000; step++)
        {
            bool isOutlier = random.Next(10) == 0;
            string key = isOutlier ? outliers[random.Next(outliers.Length)] : $"b/{random.Next(10, 45)}";
            if (random.Next(isOutlier ? 10 : 2) == 0)
            {
                Leases.Attach(LeaseId, Bytes(key));
                attached.Add(key);
            }
            else
            {
                Leases.Detach(Bytes(key));
                attached.Remove(key);
            }

            AuthIdentity caller = IdentityOf(random.GetItems(["alice", "bob", "carol", "dave"], 1)[0], random.GetItems(tokens, 1)[0]);
            EtcdError? expected = State.CheckWriter(caller)
                ?? attached.Select(one => State.CheckWrite(caller, Bytes(one), ByteString.Empty)).FirstOrDefault(error => error is not null);
            Assert.Equal(expected, _machine.Machine.CheckLeasePermissions(LeaseId, caller));
            allowed += expected is null && attached.Count >= KeyBounds.MinKeys ? 1 : 0;
        }

        Assert.InRange(allowed, 100, 2500);
    }

    private AuthIdentity IdentityOf(string user, TokenScope? token = null) => new(user, State.Revision, token);

    private EtcdError? Check(string user) => _machine.Machine.CheckLeasePermissions(LeaseId, IdentityOf(user));

    private void Attach(string prefix, int count)
    {
        for (int i = 0; i < count; i++)
        {
            Leases.Attach(LeaseId, Bytes($"{prefix}{i:000}"));
        }
    }

    private void Enable(params (string User, string Key, string End)[] writable)
    {
        _machine.Grant(LeaseId);
        _machine.Grant(OtherLeaseId);
        foreach (string name in writable.Select(row => row.User).Append("root").Distinct())
        {
            Apply(new() { AuthUserAdd = new() { Name = name, HashedPassword = Bytes("hash").ToBase64() } });
            Apply(new() { AuthRoleAdd = new() { Name = name } });
            Apply(new() { AuthUserGrantRole = new() { User = name, Role = name } });
        }

        foreach ((string user, string key, string end) in writable)
        {
            var permission = new Permission { PermType = Permission.Types.Type.Write, Key = Bytes(key), RangeEnd = Bytes(end) };
            Apply(new() { AuthRoleGrantPermission = new() { Name = user, Perm = permission } });
        }

        Apply(new() { AuthEnable = new() });
    }

    private void Apply(InternalRaftRequest request) => Assert.Null(_machine.Apply(request).Error);
}
