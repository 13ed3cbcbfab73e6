using System.Net;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Operations;

/// <summary>What operators of etcd do every week.</summary>
public sealed class HabitTests : ClusterTest
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_flags_of_the_first_start_count_only_then()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has other exit codes");
        ClusterMember member = Prepare(new ClusterOptions { Size = 1 }).Members[0];
        string stale = $"{member.Name}={ServerPorts.Free().PeerUrl}";
        member.Launch(stale, "new", []);
        Assert.Equal(2, await member.Process.WaitForExitAsync());
        await Eventually.PrintedAsync("other URLs", () => member.Output);
        member.Launch($"other={ServerPorts.Free().PeerUrl}", "new", ["--force-new-cluster"]);
        Assert.Equal(2, await member.Process.WaitForExitAsync());
        await Eventually.PrintedAsync("does not contain this member", () => member.Output);

        member.Launch($"{member.Name}=http://localhost:{member.Ports.Peer}", "new", []);
        await member.WaitHealthyAsync();
        var key = ByteString.CopyFromUtf8("colour");
        Assert.True((await member.Client.PutAsync(new PutRequest { Key = key }, Eventually.Deadline)).IsOk);

        foreach (string list in (string[])[stale, $"other={member.AdvertisedPeerUrl}"])
        {
            await member.TerminateAsync();
            member.Launch(list, "new", []);
            await member.WaitHealthyAsync();
            Answer<RangeResponse> answer = await Eventually.GetAsync("a read", async () =>
                await member.Client.RangeAsync(new RangeRequest { Key = key }, Eventually.Deadline) is { IsOk: true } read ? read : null);
            Assert.Equal(1, answer.Value.Count);
        }
    }

    [Fact]
    public async Task Systemd_sees_a_member_start_only_with_its_quorum_and_renewals_end_without_it()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no watchdog");
        ServerCluster cluster = Prepare(new ClusterOptions { Size = 2 });
        ClusterMember member = cluster.Members[0];
        string name = $"webetcd-notice-{Guid.NewGuid():N}";
        using var systemd = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        systemd.Bind(new UnixDomainSocketEndPoint("\0" + name));
        ServerProgram program = member.Program;
        string[] variables = [$"NOTIFY_SOCKET=@{name}", "WATCHDOG_USEC=600000"];
        member.Program = program with { File = "env", FirstArguments = [.. variables, program.File, .. program.FirstArguments] };

        cluster.Launch(member);
        await ExpectAsync(systemd, "STATUS=Waiting for a quorum");
        for (int i = 0; i < 3; i++)
        {
            await ExpectAsync(systemd, "WATCHDOG=1");
        }

        cluster.Launch(cluster.Members[1]);
        await ExpectAsync(systemd, "READY=1");

        await CheckRenewalsWithoutLeaderAsync(member, cluster.Members[1]);
    }

    [Fact]
    public async Task Commands_work_over_a_unix_socket_and_without_the_gateway()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "the commands are those of WebEtcd");
        ServerCluster cluster = Prepare(new ClusterOptions { Size = 1 });
        ClusterMember member = cluster.Members[0];
        using TestDirectory directory = new();
        string socket = $"unix://{directory["s"]}";
        await File.WriteAllTextAsync(directory["password"], "secret", Cancellation);
        member.OwnFlags =
        [
            $"--listen-client-urls={member.Ports.ClientUrl},{socket}", "--enable-grpc-gateway=false", $"--root-password-file={directory["password"]}",
            "--bcrypt-cost=4",
        ];
        await cluster.RestartAsync(member);

        using var empty = new StringContent("{}");
        var status = new Uri(member.Ports.ClientUrl + "/v3/maintenance/status");
        using HttpResponseMessage gateway = await member.Process.Http.PostAsync(status, empty, Cancellation);
        Assert.Equal((HttpStatusCode.NotFound, "404 page not found\n"), (gateway.StatusCode, await gateway.Content.ReadAsStringAsync(Cancellation)));

        Task<CommandRun> RunAsync(params string[] words) =>
            CommandRun.OfAsync(member.Program.File, [.. member.Program.FirstArguments, .. words, "--endpoints", socket, "--user", "root:secret"]);
        Assert.Equal($"{socket} is healthy\n", (await RunAsync("health", "--timeout=1m")).Output);
        Assert.StartsWith($"{member.Name} ({socket}): ", (await RunAsync("doctor")).Output, StringComparison.Ordinal);
        CommandRun changes = await RunAsync("changes", "--since", "2020-01-31 08:22 UTC", "--endpoints", $"unix://{directory["missing"]}");
        Assert.True(changes.ExitCode == 0, changes.Errors);
        Assert.Contains($"there is no socket {directory["missing"]}", changes.Errors, StringComparison.Ordinal);
    }

    /// <summary>Reads messages up to the expected one. READY=1 must not come before it.</summary>
    private static async Task ExpectAsync(Socket systemd, string start)
    {
        byte[] buffer = new byte[4096];
        await Eventually.TrueAsync(start, async () =>
        {
            int length = await systemd.ReceiveAsync(buffer.AsMemory(), Cancellation).AsTask().WaitAsync(Eventually.Deadline, Cancellation);
            string message = Encoding.UTF8.GetString(buffer, 0, length);
            Assert.True(start == "READY=1" || !message.Contains("READY=1", StringComparison.Ordinal), "READY=1 came without a quorum");
            return message.StartsWith(start, StringComparison.Ordinal);
        });
    }

    /// <summary>An idle stream that requires a leader ends. Another one stays open.</summary>
    private static async Task CheckRenewalsWithoutLeaderAsync(ClusterMember member, ClusterMember other)
    {
        using var demanding = new EtcdClient(member.Ports.ClientUrl);
        demanding.RequireLeader();
        var renewal = new LeaseKeepAliveRequest { ID = 1 };
        using EtcdStream patient = member.Client.OpenKeepAlive(Cancellation);
        await patient.SendAsync(renewal);
        Assert.NotNull(await patient.ReceiveAsync(LeaseKeepAliveResponse.Parser));
        using EtcdStream idle = demanding.OpenKeepAlive(Cancellation);
        await idle.SendAsync(renewal);
        Assert.NotNull(await idle.ReceiveAsync(LeaseKeepAliveResponse.Parser));
        Task<LeaseKeepAliveResponse?> patientEnd = patient.ReceiveAsync(LeaseKeepAliveResponse.Parser);

        await other.KillAsync();

        Assert.Null(await idle.ReceiveAsync(LeaseKeepAliveResponse.Parser).WaitAsync(Eventually.Deadline, Cancellation));
        Assert.Equal("(Unavailable, etcdserver: no leader)", await idle.StatusAsync());
        Assert.False(patientEnd.IsCompleted);
        patient.EndSending();
        Assert.Null(await patientEnd.WaitAsync(Eventually.Deadline, Cancellation));
    }
}
