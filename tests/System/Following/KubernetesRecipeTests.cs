using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using WebEtcd.SystemTests.Documents;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Tls;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Following;

/// <summary>
/// Runs the Kubernetes commands of docs/migrating.md against a real etcd and two real API servers, all with TLS. Only paths and addresses are replaced.
/// </summary>
public sealed class KubernetesRecipeTests : IAsyncDisposable
{
    private const string FolderVariable = "WEBETCD_KUBERNETES_BIN";
    private const string Token = "admin-token";
    private const string ConfigMaps = "/api/v1/namespaces/default/configmaps";
    private static readonly TimeSpan StartDeadline = TimeSpan.FromMinutes(4);

    private readonly TestDirectory _directory = new();
    private readonly ServerPorts _old = ServerPorts.Free();
    private readonly ServerPorts _new = ServerPorts.Free();
    private readonly List<ServerNode> _processes = [];
    private readonly List<string> _acknowledged = [];
    private int _names;

    private string Pki => _directory.Root;

    public async ValueTask DisposeAsync()
    {
        foreach (ServerNode process in _processes)
        {
            await process.DisposeAsync();
            TestContext.Current.TestOutputHelper?.WriteLine(process.Output[Math.Max(0, process.Output.Length - 2000)..]);
        }

        _directory.Dispose();
    }

    [Fact]
    public async Task The_recipe_loses_no_write_and_serves_no_stale_read()
    {
        string apiServer = Path.Combine(Environment.GetEnvironmentVariable(FolderVariable) ?? "", "kube-apiserver");
        Assert.SkipUnless(File.Exists(apiServer), $"kube-apiserver is missing: set {FolderVariable} to its folder");
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd follows no other cluster");
        string[] steps = [.. DocumentCommands.AllOf(SolutionFolder.Path, "docs/migrating.md")
            .Where(static block => block.Text.StartsWith("PKI=", StringComparison.Ordinal))
            .Select(block => ToScript(block.Text))];
        Assert.Equal(3, steps.Length);
        WriteCertificates();
        ServerNode etcd = StartEtcd();
        (ServerNode staying, HttpClient unmoved) = await StartApiServerAsync(apiServer, _old);
        using HttpClient first = unmoved;
        await CreateAsync(first);

        _processes.Add(ServerNode.LaunchWith(new ServerProgram("webetcd", "bash", ["-c", steps[0]]), _new, []));
        await Eventually.TrueAsync("a dry run that says Ready", async () => (await RunAsync(steps[1])).ExitCode == 0, StartDeadline);
        using HttpClient moved = (await StartApiServerAsync(apiServer, _new)).Client;
        for (int i = 0; i < 100; i++)
        {
            await AssertExistsAsync(moved, await CreateAsync(first));
            await AssertExistsAsync(first, await CreateAsync(moved));
        }

        await staying.KillAsync();
        Task<CommandRun> takeOver = RunAsync(steps[2]);
        while (!takeOver.IsCompleted)
        {
            await AssertExistsAsync(moved, await CreateAsync(moved));
        }

        CommandRun run = await takeOver;
        Assert.True(run.ExitCode == 0, run.Output + run.Errors);
        await etcd.KillAsync();
        await CreateAsync(moved);
        foreach (string name in _acknowledged)
        {
            await AssertExistsAsync(moved, name);
        }
    }

    private static Task<CommandRun> RunAsync(string script) => CommandRun.OfAsync("bash", ["-c", script], deadline: Eventually.Deadline);

    /// <summary>A read without a resource version is linearizable.</summary>
    private static Task AssertExistsAsync(HttpClient api, string name) => Eventually.TrueAsync($"an answer about {name}", async () =>
    {
        using HttpResponseMessage response = await api.GetAsync(new Uri($"{ConfigMaps}/{name}", UriKind.Relative));
        Assert.True(response.StatusCode != HttpStatusCode.NotFound, $"{name} was created, but {api.BaseAddress} does not find it");
        return response.IsSuccessStatusCode;
    });

    /// <summary>Returns the name of a new object whose creation was acknowledged.</summary>
    private Task<string> CreateAsync(HttpClient api) => Eventually.GetAsync("a new ConfigMap", async () =>
    {
        string name = $"map-{++_names}";
        using HttpResponseMessage response = await api.PostAsJsonAsync(ConfigMaps, new { metadata = new { name } });
        if (!response.IsSuccessStatusCode)
        {
            return null;
        }

        _acknowledged.Add(name);
        return name;
    });

    private string ToScript(string block)
    {
        var program = ServerProgram.WebEtcd();
        string command = string.Join(' ', program.FirstArguments.Prepend(program.File).Select(static word => $"'{word}'"));
        return $"webetcd() {{ exec {command} \"$@\"; }}\n" + block
            .Replace("/etc/kubernetes/pki", Pki, StringComparison.Ordinal)
            .Replace("/var/lib/webetcd/data", Path.Combine(Pki, "new-data"), StringComparison.Ordinal)
            .Replace("10.0.0.1:2379", $"127.0.0.1:{_old.Client}", StringComparison.Ordinal)
            .Replace("10.0.1.1:2379", $"127.0.0.1:{_new.Client}", StringComparison.Ordinal)
            .Replace("10.0.1.1:2380", $"127.0.0.1:{_new.Peer}", StringComparison.Ordinal);
    }

    /// <summary>Writes the files under kubeadm's names.</summary>
    private void WriteCertificates()
    {
        Directory.CreateDirectory(Path.Combine(Pki, "etcd"));
        using var authority = new TestAuthority(Pki);
        File.Move(authority.File, $"{Pki}/etcd/ca.crt");
        foreach (string name in (string[])["etcd/server", "etcd/new-1", "apiserver-etcd-client", "apiserver"])
        {
            TestCertificate issued = authority.Issue($"for-{Path.GetFileName(name)}");
            File.Move(issued.CertFile, $"{Pki}/{name}.crt");
            File.Move(issued.KeyFile, $"{Pki}/{name}.key");
        }

        File.WriteAllText($"{Pki}/tokens.csv", $"{Token},admin,1,system:masters\n");
    }

    private ServerNode StartEtcd()
    {
        string url = $"https://127.0.0.1:{_old.Client}";
        string[] flags =
        [
            $"--data-dir={Pki}/old-data", $"--listen-client-urls={url}", $"--advertise-client-urls={url}",
            $"--listen-peer-urls={_old.PeerUrl}", $"--initial-advertise-peer-urls={_old.PeerUrl}", $"--initial-cluster=default={_old.PeerUrl}",
            $"--cert-file={Pki}/etcd/server.crt", $"--key-file={Pki}/etcd/server.key", $"--trusted-ca-file={Pki}/etcd/ca.crt", "--client-cert-auth",
        ];
        _processes.Add(ServerNode.LaunchWith(ServerProgram.Etcd(), _old, flags));
        return _processes[^1];
    }

    private async Task<(ServerNode Process, HttpClient Client)> StartApiServerAsync(string file, ServerPorts store)
    {
        var ports = ServerPorts.Free();
        string[] flags =
        [
            $"--etcd-servers=https://127.0.0.1:{store.Client}", $"--etcd-cafile={Pki}/etcd/ca.crt",
            $"--etcd-certfile={Pki}/apiserver-etcd-client.crt", $"--etcd-keyfile={Pki}/apiserver-etcd-client.key",
            "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", $"--secure-port={ports.Client}", "--endpoint-reconciler-type=none",
            $"--tls-cert-file={Pki}/apiserver.crt", $"--tls-private-key-file={Pki}/apiserver.key", $"--token-auth-file={Pki}/tokens.csv",
            $"--service-account-key-file={Pki}/apiserver.crt", $"--service-account-signing-key-file={Pki}/apiserver.key",
            "--service-account-issuer=https://localhost", "--service-cluster-ip-range=10.96.0.0/24", "--authorization-mode=AlwaysAllow",
        ];
        var process = ServerNode.LaunchWith(new ServerProgram("kube-apiserver", file, []), ports, flags);
        _processes.Add(process);
        var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.ImportFromPemFile($"{Pki}/etcd/ca.crt");
        var client = new HttpClient(new SocketsHttpHandler { UseProxy = false, SslOptions = { CertificateChainPolicy = trust } })
        {
            BaseAddress = new Uri($"https://127.0.0.1:{ports.Client}"),
            DefaultRequestHeaders = { Authorization = new AuthenticationHeaderValue("Bearer", Token) },
        };
        await Eventually.TrueAsync("an API server", () => IsServingAsync(process, client), StartDeadline);
        return (process, client);
    }

    private static async Task<bool> IsServingAsync(ServerNode process, HttpClient api)
    {
        Assert.True(process.IsRunning, "the API server has ended");
        await Task.Delay(TimeSpan.FromMilliseconds(250));
        try
        {
            using HttpResponseMessage response = await api.GetAsync(new Uri("/api/v1/namespaces/default", UriKind.Relative));
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
