using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using WebEtcd.SystemTests.Commands;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Keys;

/// <summary>Named tokens on real members: on all of them, in snapshots and backups, and beside members of the previous release.</summary>
public sealed class NamedTokenTests : ClusterTest
{
    private const string NewToken = """{"name":"deploy","folder":"app"}""";
    private static readonly AuthenticationHeaderValue Root = new("Basic", Convert.ToBase64String("root:rpw"u8));

    [Fact]
    public async Task A_token_works_on_every_member_until_it_is_revoked()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no named tokens");
        ServerCluster cluster = await StartAsync(new ClusterOptions { Flags = ["--bcrypt-cost=4"] });
        ServerNode first = cluster.Members[0].Process;
        await EnableAsync(first);
        (string id, AuthenticationHeaderValue token) = await CreateTokenAsync(first);
        foreach (ClusterMember member in cluster.Members.Reverse())
        {
            Assert.Equal(200, (await SendAsync(member.Process, "PUT", "keys/app/a", token)).Status);
            Assert.Equal(403, (await SendAsync(member.Process, "PUT", "keys/apple", token)).Status);
        }

        await cluster.Members[2].TerminateAsync();
        await cluster.RestartAsync(cluster.Members[2]);
        DateTimeOffset beforeUse = DateTimeOffset.UtcNow.AddMilliseconds(-1);
        Assert.Equal(200, (await SendAsync(cluster.Members[2].Process, "GET", "keys/app/a", token)).Status);
        await Eventually.TrueAsync("the use on another member", async () =>
        {
            JsonElement listed = JsonElement.Parse((await SendAsync(first, "GET", "tokens", Root)).Text).GetProperty("tokens")[0];
            return listed.GetProperty("lastUsed").GetDateTimeOffset() >= beforeUse;
        });

        using HttpResponseMessage watch = await StartAsync(cluster.Members[1].Process, "GET", "watch/app/a", token);
        Assert.Equal(200, (await SendAsync(first, "DELETE", $"tokens/{id}", Root)).Status);
        foreach (ClusterMember member in cluster.Members.Reverse())
        {
            Assert.Equal(401, (await SendAsync(member.Process, "PUT", "keys/app/a", token)).Status);
            Assert.Equal(401, (await SendAsync(member.Process, "GET", "keys/app/a", token)).Status);
        }

        Assert.Contains("bad_token", await watch.Content.ReadAsStringAsync().WaitAsync(ServerNode.Deadline), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_backup_with_tokens_restores_in_etcd_and_here()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no named tokens");
        var program = ServerProgram.WebEtcd();
        using TestDirectory directory = new();
        string file = directory["backup.db"];
        AuthenticationHeaderValue token;
        await using (ServerNode source = await ServerNode.StartAsync(program, directory["source"], "--bcrypt-cost=4"))
        {
            await EnableAsync(source);
            (_, token) = await CreateTokenAsync(source);
            await EtcdctlAsync(source, $"--user=root:{token.Parameter}", "put", "app/a", "saved");
            await EtcdctlAsync(source, "--user=root:rpw", "snapshot", "save", file);
        }

        foreach (bool isEtcd in new[] { false, true })
        {
            var ports = ServerPorts.Free();
            string data = directory[isEtcd ? "etcd" : "webetcd"];
            ServerProgram tool = isEtcd ? ServerProgram.OfFile(ServerProgram.EtcdTool("etcdutl")) : program;
            CommandRun restore = await CommandRun.OfAsync(tool.File, [
                .. tool.FirstArguments, "snapshot", "restore", file, "--data-dir", data,
                "--name", "n1", "--initial-cluster", $"n1={ports.PeerUrl}", "--initial-advertise-peer-urls", ports.PeerUrl]);
            Assert.True(restore.ExitCode == 0, restore.Errors);
            await using var node = ServerNode.Launch(isEtcd ? ServerProgram.Etcd() : program, data, ports);
            await node.WaitHealthyAsync();
            Assert.Equal("app/a\nsaved\n", await EtcdctlAsync(node, $"--user=root:{(isEtcd ? "rpw" : token.Parameter)}", "get", "app/a"));
            if (!isEtcd)
            {
                Assert.Equal(403, (await SendAsync(node, "GET", "keys/other", token)).Status);
            }
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Each_member_of_a_half_upgraded_cluster_makes_tokens_and_a_first_limit(int oldMembers)
    {
        ServerCluster cluster = Prepare(new ClusterOptions { Flags = ["--bcrypt-cost=4"] });
        cluster.Members.Take(oldMembers).ToList().ForEach(member => member.Program = ServerProgram.Released());
        await cluster.StartAsync();
        await EnableAsync(cluster.Members[0].Process);
        foreach (ClusterMember member in cluster.Members)
        {
            // An old member asks the others, which may not be connected to it yet.
            await Eventually.TrueAsync(
                $"a limit through {member.Name}",
                async () => (await SendAsync(member.Process, "PUT", "limits/app/", Root, """{"maxBytes":1000}""")).Status == 200);
            Assert.Equal(200, (await SendAsync(member.Process, "DELETE", "limits/app/", Root)).Status);
            Assert.Equal(201, (await SendAsync(member.Process, "POST", "tokens", Root, $$"""{"name":"{{member.Name}}"}""")).Status);
        }
    }

    [Fact]
    public async Task The_first_token_and_limit_need_only_a_quorum()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no named tokens");
        ServerCluster cluster = await StartAsync(new ClusterOptions { Flags = ["--bcrypt-cost=4"] });
        ClusterMember leader = await cluster.LeaderAsync();
        await EnableAsync(leader.Process);
        await cluster.Members.First(member => member != leader).KillAsync();

        await CreateTokenAsync(leader.Process);
        Assert.Equal(200, (await SendAsync(leader.Process, "PUT", "limits/app/", Root, """{"maxBytes":1000}""")).Status);
    }

    private static async Task EnableAsync(ServerNode node)
    {
        await EtcdctlAsync(node, "user", "add", "root:rpw");
        await EtcdctlAsync(node, "user", "grant-role", "root", "root");
        await EtcdctlAsync(node, "auth", "enable");
    }

    private static async Task<string> EtcdctlAsync(ServerNode node, params string[] arguments)
    {
        CommandRun run = await CommandRun.OfAsync(
            ServerProgram.EtcdTool("etcdctl"), [$"--endpoints={node.Ports.ClientUrl}", .. CommandStep.TimeLimits, .. arguments]);
        Assert.True(run.ExitCode == 0, run.Errors);
        return run.Output;
    }

    private static async Task<(string Id, AuthenticationHeaderValue Token)> CreateTokenAsync(ServerNode node)
    {
        (int status, string text) = await SendAsync(node, "POST", "tokens", Root, NewToken);
        Assert.True(status == 201, text);
        var created = JsonElement.Parse(text);
        return (created.GetProperty("id").GetString()!, new AuthenticationHeaderValue("Bearer", created.GetProperty("token").GetString()));
    }

    private static async Task<(int Status, string Text)> SendAsync(
        ServerNode node, string method, string path, AuthenticationHeaderValue credentials, string body = "")
    {
        using HttpResponseMessage response = await StartAsync(node, method, path, credentials, body);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    private static async Task<HttpResponseMessage> StartAsync(
        ServerNode node, string method, string path, AuthenticationHeaderValue credentials, string body = "")
    {
        using HttpRequestMessage request = new(new HttpMethod(method), "/api/v1/" + path);
        request.Content = new StringContent(body, Encoding.UTF8);
        request.Headers.Authorization = credentials;
        return await node.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }
}
