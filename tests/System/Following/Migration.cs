using System.Text.Json;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Following;

/// <summary>A real etcd and a copy of it, one member each, with a link between them that can fail.</summary>
internal sealed class Migration : IAsyncDisposable
{
    public const string Etcd34Variable = "WEBETCD_ETCD34_BIN";

    private const int ShownCharacters = 10_000;

    /// <summary>Short elections, because each start waits for one.</summary>
    private static readonly string[] QuickFlags = ["--heartbeat-interval=20", "--election-timeout=200", "--bcrypt-cost=4"];

    private readonly TestDirectory _directory = new();
    private readonly ClusterMember _source;
    private readonly ClusterMember _copy;

    public Migration(ServerProgram source)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "signals to processes are Linux's here");
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd follows no other cluster");
        _source = new ClusterMember(source, "old", _directory.Root);
        _copy = new ClusterMember(ServerProgram.WebEtcd(), "new", _directory.Root);
        Link = new SourceLink(_source.Ports.Client);
        Source = new RootClient(SourceUrl);
        Copy = new RootClient(CopyUrl);
    }

    /// <summary>etcd 3.4; null if it is missing.</summary>
    public static ServerProgram? Etcd34 => Environment.GetEnvironmentVariable(Etcd34Variable) is { Length: > 0 } folder
        ? new ServerProgram("etcd", Path.Combine(folder, "etcd"), [])
        : null;

    public SourceLink Link { get; }

    public RootClient Source { get; }

    public RootClient Copy { get; }

    public string SourceUrl => _source.Ports.ClientUrl;

    public string CopyUrl => _copy.Ports.ClientUrl;

    public string CopyOutput => _copy.Output;

    private string BackupFile => Path.Combine(_directory.Root, "backup.db");

    public Task StartSourceAsync(params string[] flags)
    {
        _source.Launch($"old={_source.AdvertisedPeerUrl}", "new", [.. QuickFlags, .. flags]);
        return _source.WaitHealthyAsync();
    }

    public Task KillSourceAsync() => _source.KillAsync();

    /// <summary>Starts the copy, or starts it again, and waits until it has the keys of the source.</summary>
    public async Task StartCopyAsync(params string[] flags)
    {
        await RestartCopyAsync(flags);
        await WaitForCopyAsync();
    }

    public async Task RestartCopyAsync(params string[] flags)
    {
        if (_copy.IsRunning)
        {
            await _copy.KillAsync();
        }

        _copy.Launch($"new={_copy.AdvertisedPeerUrl}", "new", [.. QuickFlags, $"--follow={Link.Url}", .. flags]);
        await _copy.WaitHealthyAsync();
    }

    public async Task WaitForCopyAsync()
    {
        long revision = await Source.RevisionAsync();
        await Eventually.TrueAsync($"revision {revision} in the copy", async () => await Copy.RevisionAsync() >= revision);
    }

    /// <summary>The first copy has its last revision before it is marked as complete. For a copy without authentication.</summary>
    public Task WaitUntilFollowingAsync() => Eventually.TrueAsync("the end of the first copy", async () =>
    {
        string status = await _copy.Process.Http.GetStringAsync(new Uri("/api/v1/follow", UriKind.Relative));
        return JsonSerializer.Deserialize<JsonElement>(status).GetProperty("phase").GetString() == "following";
    });

    public async Task SaveBackupAsync()
    {
        string[] user = await Source.IsClosedAsync() ? [$"--user={RootClient.Login}", "--dial-timeout=20s"] : [];
        CommandRun saved = await CommandRun.OfAsync(ServerProgram.EtcdTool("etcdctl"), [$"--endpoints={SourceUrl}", .. user, "snapshot", "save", BackupFile]);
        Assert.True(saved.ExitCode == 0, saved.Errors);
    }

    /// <summary>Replaces the source by its last backup, under the same name and addresses.</summary>
    /// <param name="bump">The number of revisions to add; 0 for none.</param>
    public async Task RestoreSourceAsync(int bump)
    {
        await _source.KillAsync();
        Directory.Delete(_source.DataDirectory, recursive: true);
        string[] arguments =
        [
            "snapshot", "restore", BackupFile, "--name=old", $"--data-dir={_source.DataDirectory}",
            $"--initial-cluster=old={_source.AdvertisedPeerUrl}", $"--initial-advertise-peer-urls={_source.AdvertisedPeerUrl}",
            .. bump > 0 ? (string[])[$"--bump-revision={bump}", "--mark-compacted"] : [],
        ];
        CommandRun restored = await CommandRun.OfAsync(ServerProgram.EtcdTool("etcdutl"), arguments);
        Assert.True(restored.ExitCode == 0, restored.Errors);
        Source.SignOut();
        await StartSourceAsync();
    }

    /// <summary>Runs <c>webetcd take-over</c>, as root if the copy asks for a user.</summary>
    public async Task<CommandRun> TakeOverAsync(params string[] flags)
    {
        string[] login = await Copy.IsClosedAsync() ? [$"--login={RootClient.Login}"] : [];
        ServerProgram program = _copy.Program;
        string[] arguments = [.. program.FirstArguments, "take-over", $"--endpoints={CopyUrl}", .. login, .. flags];
        CommandRun run = await CommandRun.OfAsync(program.File, arguments, deadline: Eventually.Deadline);
        return run with { Output = run.Output + run.Errors };
    }

    /// <summary>Repeats the command until it succeeds: the copy may still be connecting, or learning of users.</summary>
    public Task TakeOverEventuallyAsync(params string[] flags) => Eventually.TrueAsync("a takeover", async () =>
    {
        CommandRun run = await TakeOverAsync(flags);
        if (run.ExitCode != 0)
        {
            TestContext.Current.TestOutputHelper?.WriteLine(run.Output);
        }

        return run.ExitCode == 0;
    });

    public async Task<string> ReadMetricsAsync() => await _copy.Process.Http.GetStringAsync(new Uri("/metrics", UriKind.Relative));

    public async Task<bool> IsCopyReadyAsync()
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using HttpResponseMessage response = await http.GetAsync(new Uri($"{CopyUrl}/readyz"));
        return response.IsSuccessStatusCode;
    }

    public async ValueTask DisposeAsync()
    {
        Source.Dispose();
        Copy.Dispose();
        Link.Dispose();
        await _copy.DisposeAsync();
        await _source.DisposeAsync();
        _directory.Dispose();
        TestContext.Current.TestOutputHelper?.WriteLine(CopyOutput[Math.Max(0, CopyOutput.Length - ShownCharacters)..]);
        Assert.DoesNotContain("Unhandled exception.", CopyOutput, StringComparison.Ordinal);
    }
}
