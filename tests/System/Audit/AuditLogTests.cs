using System.Text.Json;
using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Keys;
using WebEtcd.SystemTests.Tls;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Audit;

/// <summary>The audit log of real servers: one grep on the member that received a call finds who made it.</summary>
public sealed class AuditLogTests : ClusterTest
{
    private const string Etcd = "etcd has no audit log";

    [Fact]
    public async Task A_change_has_one_line_on_the_member_that_received_it()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, Etcd);
        using TestDirectory directory = new();
        ServerCluster cluster = Prepare(new ClusterOptions());
        AuditFile[] files = [.. cluster.Members.Select(member => new AuditFile(directory[$"{member.Name}.log"]))];
        for (int i = 0; i < files.Length; i++)
        {
            cluster.Members[i].Launch(cluster.InitialCluster, "new", [files[i].Flag]);
        }
        foreach (ClusterMember member in cluster.Members)
        {
            await member.WaitHealthyAsync();
        }

        var key = ByteString.CopyFromUtf8("by/grpc");
        Assert.True((await cluster.Members[0].Client.PutAsync(new PutRequest { Key = key }, Patience.Long)).IsOk);
        using KeysClient second = new(cluster.Members[1].Ports.ClientUrl);
        await second.GatewayAsync("/v3/kv/put", $$"""{"key":"{{Convert.ToBase64String("by/gateway"u8)}}"}""");
        using KeysClient third = new(cluster.Members[2].Ports.ClientUrl);
        (await third.PutAsync("/keys/by/rest", "1")).Ok();

        string[] ways = ["grpc", "gateway", "rest"];
        for (int i = 0; i < files.Length; i++)
        {
            await files[i].WaitAsync("by/" + ways[i]);
            await cluster.Members[i].TerminateAsync();
            JsonElement line = Assert.Single(files[i].Lines);
            Assert.Equal((ways[i], "Put", "by/" + ways[i], "127.0.0.1"), (AuditFile.TextOf(line, "way"), AuditFile.TextOf(line, "method"), AuditFile.TextOf(line, "key"), AuditFile.TextOf(line, "address")));
        }
    }

    [Fact]
    public async Task Logins_and_refusals_over_any_API_have_one_line_each()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, Etcd);
        using TestDirectory directory = new();
        AuditFile file = new(directory["new/audit.log"]);
        await using ServerNode server = await ServerNode.StartAsync(ServerProgram.Target(), directory["data"], file.Flag, "--bcrypt-cost=4");
        using KeysClient client = new(server.Ports.ClientUrl);
        foreach ((string path, string json) in ((string, string)[])
        [
            ("user/add", """{"name":"root","password":"rpw"}"""), ("user/grant", """{"user":"root","role":"root"}"""), ("user/add", """{"name":"al","password":"pw"}"""), ("enable", "{}"),
        ])
        {
            await client.GatewayAsync("/v3/auth/" + path, json);
        }
        await file.WaitAsync("AuthEnable");
        int before = file.Lines.Length;

        using HttpRequestMessage login = new(HttpMethod.Post, "ui/login") { Content = new FormUrlEncodedContent([new("name", "al"), new("password", "wrong")]) };
        login.Headers.Add("Origin", server.Ports.ClientUrl);
        Assert.Equal(401, (int)(await server.Http.SendAsync(login)).StatusCode);
        string token = (await client.GatewayAsync("/v3/auth/authenticate", """{"name":"al","password":"pw"}""")).GetProperty("token").GetString()!;
        Assert.Equal(403, (await client.GetAsync("/keys/other", ("Authorization", $"Bearer {token}"))).Status);
        Assert.Equal(401, (int)(await server.Http.PostAsync(new Uri("hubs/cluster/negotiate?access_token=false.1", UriKind.Relative), null)).StatusCode);
        await server.TerminateAsync();

        Assert.Equal(["dashboard Authenticate AuthFailed", "al gateway Authenticate ok", "al rest Range PermissionDenied", "hub Identify InvalidAuthToken"], file.Outcomes(before));
        Assert.DoesNotContain("pw", file.Text, StringComparison.Ordinal);
        Assert.DoesNotContain(token, file.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Lines_name_the_certificate_of_the_caller_and_refused_certificates()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, Etcd);
        using TestDirectory directory = new();
        using TestDirectory elsewhere = new();
        using TestAuthority authority = new(directory.Root);
        using TestAuthority stranger = new(elsewhere.Root);
        AuditFile file = new(directory["audit.log"]);
        TestCertificate server = authority.Issue("server"), ann = authority.Issue("ann");
        await using var node = TlsNode.LaunchSingle(
            directory, authority.File, $"--cert-file={server.CertFile}", $"--key-file={server.KeyFile}", $"--trusted-ca-file={authority.File}", "--client-cert-auth", file.Flag);
        await node.WaitHealthyAsync(ann);
        Assert.Equal(0, (await node.EtcdctlAsync(ann, "put", "a", "1")).ExitCode);
        TestCertificate bob = stranger.Issue("bob");

        // A probe may end before a slow handshake has reached the certificate.
        await Eventually.TrueAsync("a refused handshake", async () =>
        {
            Assert.NotEqual(0, (await node.ProbeAsync(bob, "put", "b", "1")).ExitCode);
            return file.Text.Contains("Handshake", StringComparison.Ordinal);
        });
        await file.WaitAsync("Handshake");
        await node.Process.TerminateAsync();
        Assert.Equal(["ann grpc Put ok", "Handshake BadCertificate"], file.Outcomes().Distinct());
        Assert.Equal("127.0.0.1", AuditFile.TextOf(file.Lines[^1], "address"));
    }

    [Fact]
    public async Task An_unwritable_log_file_refuses_the_start_like_other_invalid_flags()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, Etcd);
        using TestDirectory directory = new();
        await using var server = ServerNode.Launch(ServerProgram.Target(), directory["data"], ServerPorts.Free(), $"--audit-log={directory.Root}");
        Assert.Equal(2, await server.WaitForExitAsync());
        await Eventually.PrintedAsync($"--audit-log {directory.Root} is a directory", () => server.Output);
    }
}
