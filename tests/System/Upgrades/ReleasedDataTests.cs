using System.Net;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Upgrades;

/// <summary>The data directories and continuous backups in <c>Samples</c> open whole, and no check calls them damaged.</summary>
public sealed class ReleasedDataTests : IDisposable
{
    private static readonly string s_folder = Path.Combine(SolutionFolder.Path, "tests", "System", "Upgrades", "Samples");

    private static readonly JsonSerializerOptions s_plainText = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private static readonly Sample[] s_samples =
    [
        new("f3be417", "r1", Revision: 903, Compacted: 120, Hash: 3565268929, Leased: 10, "ann:ann1") { Folder = "/after/", Keys = 50 },
        new("5a3c5f6", "r2", 467, 150, 3494315532, 5, "bob:b0b"),
        new("6620c89", "r4", 350, 150, 2397306942, 6, "di:d1d") { Check = HasTokenAndLimitAsync },
        new("c2bbab6", "r5", 163, 20, 2686093350, 8, "ed:e3d"),
        new("568a49b", "r6", 149, 15, 4028428681, 9, "flo:f1o") { Check = HasUnfinishedRunAsync },
        new("c3ac425", "r7", 2415, 50, 1285479773, 4, "gus:g7s") { Origins = [("config/s60", "\"gus\"")] },
        new("8af378b", "r8", 2424, 50, 4076390651, 3, "hal:h8l") { Origins = [("config/s60", "OPS-60: 超时"), ("tail/20", "the last ones")] },
        new("8f37c10", "r9", 223, 50, 3624997996, 2, "ida:i9a"),
        new("66a544c", "r10", 143, 115, 1224164508, 11, "jo:j10o"),
        new("2569ba4", "r11", 236, 204, 3025133272, 12, "kim:k11m"),
        new("9a09af3", "r12", 236, 204, 1567116900, 12, "kim:k11m"),
        new("492ed47", "r13", 236, 204, 4069670412, 12, "kim:k11m"),
        new("2039fcd", "r14", 236, 204, 1892985213, 12, "kim:k11m"),
        new("3eea05c", "r15", 236, 204, 2673457775, 12, "kim:k11m"),
        new("c27fc5b", "r16", 236, 204, 2012589132, 12, "kim:k11m"),
    ];

    private readonly TestDirectory _directory = new();

    public static TheoryData<string> Commits => [.. s_samples.Select(sample => sample.Commit)];

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void Each_archive_has_a_row() => Assert.Equal(
        s_samples.Select(sample => sample.Archive).Order(), Directory.GetFiles(s_folder, "data-*.tar.xz").Select(Path.GetFileName).Order());

    [Theory]
    [MemberData(nameof(Commits))]
    public async Task The_data_of_a_release_opens_whole(string commit)
    {
        Sample sample = s_samples.Single(row => row.Commit == commit);
        await UnpackAsync(sample.Archive, _directory);

        CommandRun doctor = await RunAsync("doctor", "--data-dir", _directory[sample.Name]);
        Assert.Contains($"revision {sample.Revision}", doctor.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("damaged", doctor.Output, StringComparison.Ordinal);

        // The second start compares the digest that the first one has written.
        await CheckAsync(sample, sample.Name);
        await CheckAsync(sample, sample.Name, sample.Check);

        if (Directory.Exists(_directory[$"{sample.Name}-backups"]))
        {
            string[] key = File.Exists(_directory[$"{sample.Name}.key"]) ? ["--key-file", _directory[$"{sample.Name}.key"]] : [];
            CommandRun restore = await RunAsync(
                ["snapshot", "restore", _directory[$"{sample.Name}-backups"], "--at=latest", "--bump-revision=0", $"--data-dir={_directory["restored"]}", .. key]);
            Assert.True(restore.ExitCode == 0, restore.Errors);
            await CheckAsync(sample, "restored");
        }
    }

    [Theory]
    [InlineData("c2bbab6")]
    [InlineData("568a49b")]
    public async Task The_secret_file_of_a_release_gives_certificates_that_its_CA_verifies(string commit)
    {
        Sample sample = s_samples.Single(row => row.Commit == commit);
        await UnpackAsync(sample.Archive, _directory);
        string secrets = _directory[$"{sample.Name}-secrets"];
        var ports = ServerPorts.Free();
        string url = $"https://127.0.0.1:{ports.Client}";
        bool hasBrowsers = File.Exists(Path.Combine(secrets, "kept.crt"));
        await using var node = ServerNode.LaunchWith(ServerProgram.WebEtcd(), ports,
        [
            $"--data-dir={_directory["new"]}", $"--tls-secret-file={secrets}/secret.pem", $"--client-cert-auth={hasBrowsers}",
            $"--listen-client-urls={url}", $"--advertise-client-urls={url}",
            $"--listen-peer-urls=https://127.0.0.1:{ports.Peer}", $"--initial-advertise-peer-urls=https://127.0.0.1:{ports.Peer}",
        ]);
        async Task<bool> IsServedAsync(string name)
        {
            string[] certificate = hasBrowsers ? ["--cert", $"{secrets}/{name}.crt", "--key", $"{secrets}/{name}.key"] : [];
            Assert.True(node.IsRunning, node.Output);
            return (await CommandRun.OfAsync("curl", ["-f", "--cacert", $"{secrets}/ca.pem", .. certificate, $"{url}/version"])).ExitCode == 0;
        }

        await Eventually.TrueAsync("the node serves", () => IsServedAsync("kept"));
        Assert.Equal(!hasBrowsers, await IsServedAsync("lost"));
    }

    internal static async Task UnpackAsync(string archive, TestDirectory target)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && File.Exists("/usr/bin/xz"), "needs tar and xz");
        CommandRun tar = await CommandRun.OfAsync(
            "tar", ["--extract", "--xz", "--no-same-owner", "--file", Path.Combine(s_folder, archive), "--directory", target.Root]);
        Assert.True(tar.ExitCode == 0, tar.Errors);
    }

    private static async Task HasTokenAndLimitAsync(HttpClient root, TestDirectory directory)
    {
        using HttpClient reader = ClientOf(root, (await File.ReadAllTextAsync(directory["r4.token"])).Trim());
        Assert.Equal(100, (await ListAsync(reader, "config/")).Count);
        Assert.Equal(HttpStatusCode.Forbidden, (await reader.PutAsync("/api/v1/keys/config/new", new StringContent("x"))).StatusCode);
        Assert.False((await root.PutAsync("/api/v1/keys/small/new", new StringContent(new string('x', 1024)))).IsSuccessStatusCode);
    }

    private static async Task HasUnfinishedRunAsync(HttpClient root, TestDirectory directory)
    {
        JsonNode run = JsonNode.Parse(await root.GetStringAsync("/api/v1/runs"))!["runs"]![0]!;
        Assert.Equal((341, 3000), ((int)run["written"]!, (int)run["total"]!));
        (await root.PostAsync($"/api/v1/runs/{run["id"]}/finish", null)).EnsureSuccessStatusCode();
        Assert.DoesNotContain(await ListAsync(root, "hosts/"), pair => Text(pair!["value"]).Contains("db.old", StringComparison.Ordinal));
    }

    private static async Task<HttpClient> SignInAsync(ServerNode node, string login)
    {
        JsonNode answer = await CallAsync(node.Http, "auth/authenticate", new { name = login.Split(':')[0], password = login.Split(':')[1] });
        return ClientOf(node.Http, (string)answer["token"]!);
    }

    private static HttpClient ClientOf(HttpClient node, string token)
    {
        var http = new HttpClient { BaseAddress = node.BaseAddress, Timeout = Patience.Long };
        http.DefaultRequestHeaders.Authorization = new("Bearer", token);
        return http;
    }

    private static string Text(JsonNode? base64) => Encoding.UTF8.GetString(Convert.FromBase64String((string?)base64 ?? ""));

    private static async Task<JsonNode> CallAsync(HttpClient http, string method, object body)
    {
        using HttpResponseMessage response = await http.PostAsJsonAsync($"/v3/{method}", body);
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonNode.Parse(text)!;
    }

    /// <param name="folder">Ends with a slash; empty for all keys.</param>
    private static async Task<JsonArray> ListAsync(HttpClient http, string folder)
    {
        (string key, string end) = folder.Length == 0 ? ("\0", "\0") : (folder, folder[..^1] + "0");
        return (await CallAsync(http, "kv/range", new { key = Encoding.UTF8.GetBytes(key), range_end = Encoding.UTF8.GetBytes(end) }))["kvs"]!.AsArray();
    }

    private static Task<CommandRun> RunAsync(params string[] arguments) =>
        CommandRun.OfAsync(ServerProgram.WebEtcd().File, [.. ServerProgram.WebEtcd().FirstArguments, .. arguments]);

    private async Task CheckAsync(Sample sample, string data, Func<HttpClient, TestDirectory, Task>? checkMore = null)
    {
        await using ServerNode node = await ServerNode.StartAsync(ServerProgram.WebEtcd(), _directory[data], "--auto-compaction-retention=0");
        using HttpClient root = await SignInAsync(node, "root:r00t");
        using HttpClient user = await SignInAsync(node, sample.Login);
        Assert.Equal(sample.Leased, (await ListAsync(root, "")).Count(pair => pair!["lease"] is not null));
        Assert.Equal(sample.Keys, (await ListAsync(user, sample.Folder)).Count);
        JsonNode hash = await CallAsync(root, "maintenance/hashkv", new { });
        Assert.Equal(
            $"{sample.Revision} {sample.Compacted} {sample.Hash}", $"{hash["header"]!["revision"]} {hash["compact_revision"]} {hash["hash"]}");
        foreach ((string key, string origin) in sample.Origins)
        {
            string changes = JsonNode.Parse(await root.GetStringAsync($"/api/v1/changes/{key}"))!.ToJsonString(s_plainText);
            Assert.Contains(origin, changes, StringComparison.Ordinal);
        }

        await (checkMore?.Invoke(root, _directory) ?? Task.CompletedTask);
        Assert.Equal(0, await node.TerminateAsync());
        Assert.DoesNotContain("blocks of origins", node.Output, StringComparison.Ordinal);
    }

    /// <param name="Hash">Of all history.</param>
    /// <param name="Leased">The number of keys with a lease.</param>
    /// <param name="Login">A user who may read <see cref="Folder"/>.</param>
    private sealed record Sample(string Commit, string Name, long Revision, long Compacted, uint Hash, int Leased, string Login)
    {
        public string Archive => $"data-v1-{Commit}.tar.xz";

        public string Folder { get; init; } = "config/";

        public int Keys { get; init; } = 100;

        /// <summary>Keys, and the author or the note of one of their changes.</summary>
        public (string Key, string Text)[] Origins { get; init; } = [];

        /// <summary>It may change the data.</summary>
        public Func<HttpClient, TestDirectory, Task>? Check { get; init; }
    }
}
