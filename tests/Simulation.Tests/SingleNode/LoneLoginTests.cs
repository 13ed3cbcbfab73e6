using System.Text;
using Google.Protobuf;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Options;
using WebEtcd.Node.Security;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.SingleNode;

/// <summary>
/// A node runs alone, and stops or loses power at any point of what --root-password-file writes. It must give way if that is all it has, and
/// the next start has the same password. With any other acknowledged write, or with another password, it must stay.
/// </summary>
[Collection(nameof(RealThreads))]
[Trait(Gate.Trait, Gate.Only)]
public sealed class LoneLoginTests
{
    private const string Password = "from the file";

    private static readonly NodeOptions s_options = NodeSizes.Parse(["--data-dir", NodeSizes.DataDirectory]);

    public static MatrixTheoryData<int, bool> StartsAndEnds { get; } = new([1, 2, 3, 4, 5], [true, false]);

    public static MatrixTheoryData<string, bool> WritesAndEnds { get; } =
        new(["key", "deep transaction", "lease", "user", "role", "permission", "password", "no password"], [true, false]);

    [Theory]
    [MemberData(nameof(StartsAndEnds))]
    public async Task Any_part_of_the_start_gives_way_only_to_the_same_password(int written, bool losesPower)
    {
        SimulatedDisk disk = await LiveAsync(WritesOfStart().Take(written), losesPower);

        Assert.Equal(LoneVerdict.GiveWay, Decide(disk, Password));
        Assert.Equal(LoneVerdict.StayAlone, Decide(disk, "another"));
        Assert.Equal(LoneVerdict.StayAlone, Decide(disk, rootPassword: null));
    }

    [Theory]
    [MemberData(nameof(WritesAndEnds))]
    public async Task Any_other_write_is_data(string kind, bool losesPower)
    {
        var key = ByteString.CopyFromUtf8("key");
        InternalRaftRequest other = kind switch
        {
            "key" => new() { Put = new() { Key = key } },
            "deep transaction" => new()
            {
                Txn = Enumerable.Range(0, 60).Aggregate(
                    new TxnRequest { Success = { new RequestOp { RequestPut = new() { Key = key } } } },
                    (txn, _) => new() { Success = { new RequestOp { RequestTxn = txn } } }),
            },
            "lease" => new() { LeaseGrant = new() { ID = 1, TTL = 3600 } },
            "user" => new() { AuthUserAdd = new() { Name = "ann", HashedPassword = HashOf(Password) } },
            "role" => new() { AuthRoleAdd = new() { Name = "readers" } },
            "permission" => new() { AuthRoleGrantPermission = new() { Name = "root", Perm = new() { Key = key } } },
            "password" => new() { AuthUserChangePassword = new() { Name = "root", HashedPassword = HashOf("changed") } },
            _ => new() { AuthUserAdd = new() { Name = "root", Options = new() { NoPassword = true } } },
        };
        InternalRaftRequest[] start = WritesOfStart();

        SimulatedDisk disk = await LiveAsync(kind == "no password" ? [other] : [.. start[..3], other, .. start[3..]], losesPower);

        Assert.Equal(LoneVerdict.StayAlone, Decide(disk, Password));
    }

    [Fact]
    public void A_named_token_is_data_also_after_its_revocation()
    {
        var login = new StartLogin(Password);

        Assert.True(login.Explains(new AuthTables { Enabled = true, Revision = 4 }));
        Assert.False(login.Explains(new AuthTables { Tokens = { new NamedTokenRow() } }));
        Assert.False(login.Explains(new AuthTables { TokenRevokedIndex = 9 }));
    }

    private static string HashOf(string password) =>
        Convert.ToBase64String(Encoding.ASCII.GetBytes(PasswordHash.Of(Encoding.UTF8.GetBytes(password), 4)));

    private static InternalRaftRequest[] WritesOfStart() =>
    [
        new() { AuthUserAdd = new() { Name = "root", HashedPassword = HashOf(Password) } },
        new() { AuthRoleAdd = new() { Name = "root" } },
        new() { AuthUserGrantRole = new() { User = "root", Role = "root" } },
        new() { AuthEnable = new() },
        new() { Authenticate = new() { Name = "root", SimpleToken = "token" } },
    ];

    /// <summary>After a loss of power the writes are in the log, and after a stop in the checkpoint.</summary>
    private static async Task<SimulatedDisk> LiveAsync(IEnumerable<InternalRaftRequest> writes, bool losesPower)
    {
        var disk = new SimulatedDisk();
        SimulatedNode node = await SimulatedNode.StartAsync(disk);
        await node.ReadStateAsync(new History());
        foreach (InternalRaftRequest write in writes)
        {
            await node.Proposer.ProposeAsNodeAsync<IMessage>(write, CancellationToken.None);
        }

        SimulatedDisk? crashed = losesPower ? disk.Restart(0, CrashStyle.LoseAll) : null;
        await Record.ExceptionAsync(() => node.DisposeAsync().AsTask());
        return crashed ?? disk.Restart(0);
    }

    private static LoneVerdict Decide(SimulatedDisk disk, string? rootPassword)
    {
        using NodeStorage storage = OpenedDataDirectory.Open(s_options, disk, TimeProvider.System, SimulatedNode.Shrink).Storage;
        return LoneRules.Decide(JoinSettings.Of(s_options), configuredSize: 3, LoneMember.Read(storage, rootPassword)!);
    }
}
