using WebEtcd.Node.Tests.Security;

namespace WebEtcd.Node.Tests.Rest;

/// <summary>The dry run of a prune shows a reader every refusal that a writer would meet, which <c>webetcd diff</c> needs.</summary>
public sealed class ReviewTests(SyncHost host) : IClassFixture<SyncHost>
{
    private const string Review = "POST import//app?overwrite&prune&dryRun";

    [Fact]
    public async Task A_reader_meets_the_conditions_of_a_writer()
    {
        long earlier = await host.ResetAsync("/app/a=1");
        await host.PutAsync("/app/a={}");
        string reader = await CreateReaderAsync("conditions");

        Assert.Equal(
            ["/app/a forbidden wouldBe:keep breaks:json", "/app/b forbidden wouldBe:create"],
            (await host.SendAsync(Review + "&invalid=keep", """{"a":"{","b":"1"}""", reader)).Keys);
        Assert.Equal("412 changed", (await host.SendAsync($"{Review}&unchangedSince={earlier}", """{"a":"[]"}""", reader)).Error);
        SyncAnswer large = await host.SendAsync(Review, $$"""{"a":"{{new string('v', 2 << 20)}}"}""", reader);
        Assert.Contains("/app/a is larger than", large["detail"], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(100, false)]
    [InlineData(1000, true)]
    public async Task A_dry_run_says_whether_the_folder_would_be_full(int valueBytes, bool isFull)
    {
        await host.ResetAsync("/app/a=1");
        string reader = await CreateReaderAsync($"full-{valueBytes}");
        string file = $$"""{"a":"{{new string('v', valueBytes)}}"}""";
        Assert.Equal(200, (await host.SendAsync("PUT limits//app/", """{"maxBytes":1024}""")).Status);

        SyncAnswer[] answers =
        [
            await host.SendAsync(Review, file),
            await host.SendAsync(Review, file, reader),
            await host.SendAsync("POST import//app?overwrite&dryRun", file, reader),
        ];
        await host.SendAsync("DELETE limits//app/");

        Assert.Equal([isFull, isFull, false], answers.Select(static answer => answer["folderFull"] is not null));
    }

    [Fact]
    public async Task A_dry_run_says_whether_any_operation_is_still_writing_its_folder()
    {
        long before = await host.ResetAsync("/app/a=1", "/other/a=1");
        string reader = await CreateReaderAsync("busy");
        string big = new('v', 600_000);
        int steps = 0;
        string?[] during = [];
        async Task<string?[]> AskAsync() =>
        [
            (await host.SendAsync(Review, """{"a":"1"}""", reader))["folderBusy"],
            (await host.SendAsync($"POST restore//app?revision={before}&dryRun"))["folderBusy"],
            (await host.SendAsync("POST import//app/x/deep?overwrite&prune&dryRun", """{"a":"1"}"""))["folderBusy"],
            (await host.SendAsync("POST import//other?overwrite&prune&dryRun", """{"a":"1"}"""))["folderBusy"],
        ];
        host.Bench.BeforeStep = async _ => during = ++steps == 2 ? await AskAsync() : during;

        Assert.Equal(200, (await host.SendAsync("POST import//app/x", $$"""{"a":"{{big}}","b":"{{big}}","c":"{{big}}"}""")).Status);

        Assert.Equal<string?>(["True", "True", "True", null], during);
        Assert.All(await AskAsync(), Assert.Null);
    }

    private async Task<string> CreateReaderAsync(string name) =>
        (await host.Node.CreateTokenAsync("alice", "/app/", isReadOnly: true, name: name)).Secret;
}
