using System.Text.Json;
using WebEtcd.Client;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Tls;

/// <summary>A certificate that ends early takes its open connections along.</summary>
public sealed class WithdrawalTests : IDisposable
{
    private readonly TestDirectory _directory = new();

    [Fact]
    public async Task A_withdrawn_certificate_loses_its_connection_and_its_successor_works()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no secret file");
        string secrets = _directory["secrets"], authority = Path.Combine(secrets, "ca.pem");
        await TlsNode.RunTlsAsync("init", secrets);
        await TlsNode.RunTlsAsync("client", "root", secrets, $"--out={_directory["lost"]}");
        var ports = ServerPorts.Free();
        string[] flags = [$"--tls-secret-file={secrets}/secret.pem", $"--root-password-file={secrets}/root.password", "--bcrypt-cost=4"];
        await using var node = TlsNode.Launch(_directory["n1"], ports, authority, "n1", $"n1=https://127.0.0.1:{ports.Peer}", "https", flags);
        await using EtcdClient lost = Connect(node, authority, _directory["lost/root.crt"], _directory["lost/root.key"]);
        await AwaitServedAsync(lost);

        string login = $"root:{(await File.ReadAllTextAsync($"{secrets}/root.password")).Trim()}";
        string serial = await Eventually.GetAsync("the certificate is in use", async () =>
        {
            CommandRun run = await CommandRun.OfAsync("curl", ["-sf", "--noproxy", "*", "--cacert", authority, "-u", login, $"{node.Url}/api/v1/cluster"]);
            JsonElement inUse = JsonElement.Parse(run.Output).GetProperty("members")[0].GetProperty("secretFile").GetProperty("inUse");
            return inUse.EnumerateArray().Select(use => use.GetProperty("serial").GetString()).SingleOrDefault();
        });
        await TlsNode.RunTlsAsync("client", "root", secrets, $"--out={_directory["next"]}");
        await using EtcdClient next = Connect(node, authority, _directory["next/root.crt"], _directory["next/root.key"]);
        await TlsNode.RunTlsAsync("withdraw", serial, secrets);

        await Eventually.PrintedAsync($"the certificate {serial} was revoked", () => node.Process.Output);
        await AwaitServedAsync(next);
        await Assert.ThrowsAsync<EtcdException>(() => lost.GetAsync("k"));
        await Eventually.PrintedAsync("is rejected: it was revoked (user root", () => node.Process.Output);
    }

    [Fact]
    public async Task A_revocation_list_closes_the_open_connections_of_its_certificates()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd leaves them open");
        using var authority = new TestAuthority(_directory.Root);
        TestCertificate server = authority.Issue("server"), revoked = authority.Issue("revoked"), kept = authority.Issue("kept");
        await using var node = TlsNode.LaunchSingle(
            _directory,
            authority.File,
            $"--cert-file={server.CertFile}", $"--key-file={server.KeyFile}",
            $"--trusted-ca-file={authority.File}", $"--client-crl-file={authority.Revoke("crl.pem")}");
        await using EtcdClient ended = Connect(node, authority.File, revoked.CertFile, revoked.KeyFile);
        await using EtcdClient other = Connect(node, authority.File, kept.CertFile, kept.KeyFile);
        await AwaitServedAsync(ended);
        await AwaitServedAsync(other);

        authority.Revoke("crl.pem", revoked);

        await Eventually.PrintedAsync("their certificates were revoked", () => node.Process.Output);
        await AwaitServedAsync(other);
        await Assert.ThrowsAsync<EtcdException>(() => ended.GetAsync("k"));
    }

    public void Dispose() => _directory.Dispose();

    private static EtcdClient Connect(TlsNode node, string authority, string certificate, string key) =>
        new(new EtcdClientOptions { Endpoints = node.Url, CaFile = authority, CertFile = certificate, KeyFile = key });

    private static Task AwaitServedAsync(EtcdClient client) =>
        Eventually.TrueAsync("the client is served", async () => await Record.ExceptionAsync(() => client.PutAsync("k", "v")) is null);
}
