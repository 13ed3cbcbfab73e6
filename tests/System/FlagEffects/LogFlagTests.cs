using System.Text.Json.Nodes;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Histories;

namespace WebEtcd.SystemTests.FlagEffects;

/// <summary>The flags of the log and of the audit log.</summary>
public sealed class LogFlagTests : TlsFlagTest
{
    private const string CausesWarning = "--max-wals=9";

    [Theory]
    [InlineData("stdout", "2")]
    [InlineData("stderr", "1")]
    public async Task The_log_has_its_level_and_format_in_each_output(string stream, string otherDescriptor)
    {
        ServerProgram program = StartedBy("sh", "-c", $"exec \"$@\" {otherDescriptor}>/dev/null", "sh");
        ClusterMember node = await StartNodeAsync(
            program, $"--log-outputs={stream},{Files["node.log"]}", "--log-level=warn", "--log-format=console", CausesWarning);

        await node.TerminateAsync();

        foreach (string log in (string[])[node.Process.Output, await File.ReadAllTextAsync(Files["node.log"])])
        {
            string warning = Assert.Single(log.Split('\n'), line => line.Contains("--max-wals: ", StringComparison.Ordinal));
            Assert.False(warning.StartsWith('{'), warning);
            AssertLacks("NodeStarted", log);
        }
    }

    [Fact]
    public async Task The_audit_log_has_writes_and_reads_through_each_API()
    {
        ClusterMember node = await StartNodeAsync($"--audit-log={Files["audit.log"]}", "--audit-log-reads");

        await node.PutAsync("a");
        await node.Client.RangeAsync(Requests.Get("a"), Deadline);
        await node.PostAsync("/v3/kv/range", """{"key":"YQ=="}""");
        await node.GetAsync("/api/v1/keys/a");
        await node.TerminateAsync();

        HashSet<string> calls = [.. File.ReadLines(Files["audit.log"]).Select(line => JsonNode.Parse(line)!).Select(line => $"{line["way"]} {line["method"]}")];
        Assert.Superset(new HashSet<string> { "grpc Put", "grpc Range", "gateway Range", "rest Range" }, calls);
    }

    [Fact]
    public async Task The_audit_log_is_rotated_at_its_size_and_keeps_its_number_of_files()
    {
        ClusterMember node = await StartNodeAsync($"--audit-log={Files["audit.log"]}", "--audit-log-max-size=1", "--audit-log-max-files=2");
        string[] Rotated() => Directory.GetFiles(Files.Root, "audit-*");
        IEnumerable<PutRequest> puts = Enumerable.Range(0, 100).Select(i => Requests.Put(new string('k', 1000) + i, "v"));
        var txn = new TxnRequest { Success = { puts.Select(put => new RequestOp { RequestPut = put }) } };
        HashSet<string> seen = [];

        await Eventually.TrueAsync("three rotations", async () =>
        {
            await node.Client.TxnAsync(txn, Deadline);
            Assert.True(new FileInfo(Files["audit.log"]) is not { Exists: true, Length: > 2 << 20 }, "the file is not rotated");
            seen.UnionWith(Rotated());
            return seen.Count >= 3;
        });

        await node.TerminateAsync();
        Assert.Equal(2, Rotated().Length);
    }

    [Fact]
    public async Task No_address_is_kept_with_a_change_a_token_or_a_line_of_the_audit_log()
    {
        ClusterMember node = await StartWithClientTlsAsync(
            "--origin-addresses=false", $"--audit-log={Files["audit.log"]}", $"--root-password-file={WriteRootPassword()}",
            "--auto-tls", $"--trusted-ca-file={Authority.File}");
        await AwaitAuthenticationAsync(node);
        string token = (string)(await node.PostAsync("/api/v1/tokens", """{"name":"deploy","expires":"1d"}""", AsRoot)).ReadJson()["token"]!;

        await node.Process.Http.CallAsync(HttpMethod.Put, "/api/v1/keys/a", "value", $"Authorization: Bearer {token}");
        await Eventually.TrueAsync("a rejected certificate in the audit log", async () =>
        {
            await ClientPlaces[0].AssertRefusesAsync(new TlsOffer(Stranger.Issue("foreign")));
            return (await File.ReadAllTextAsync(Files["audit.log"])).Contains("BadCertificate", StringComparison.Ordinal);
        });

        string changes = (await node.GetAsync("/api/v1/changes", AsRoot)).Text;
        string tokens = (await node.GetAsync("/api/v1/tokens", AsRoot)).Text;
        await node.TerminateAsync();
        string audit = await File.ReadAllTextAsync(Files["audit.log"]);
        foreach ((string text, string proof) in new[] { (changes, "\"way\""), (tokens, "\"lastUsed\""), (audit, "Put") })
        {
            AssertHas(proof, text);
            AssertLacks("127.0.0.1", text);
        }
    }
}
