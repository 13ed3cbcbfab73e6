using Google.Protobuf;
using Microsoft.Playwright;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Memory;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>Pages hold values that no share counts, so only the gate protects a small member from them.</summary>
[Collection(BrowserCollection.Name)]
public sealed class MemoryJourneyTests(ChromiumFixture chromium) : ClusterTest
{
    private const string History = "/ui/keys?key=large&versions=all";

    [Fact]
    public async Task Sixteen_pages_with_the_history_of_a_large_value_do_not_end_a_nearly_full_member()
    {
        ServerCluster cluster = await StartAsync(new ClusterOptions { Size = 1, Flags = ["--memory-limit=256MiB"] });
        ClusterMember member = cluster.Members[0];
        await using Window window = await chromium.OpenAsync(new Uri(member.Ports.ClientUrl));
        var monitor = new MemberMonitor(cluster, 256);
        for (int version = 0; version < 4; version++)
        {
            string value = string.Concat(Enumerable.Range(0, 35_000).Select(line => $"line {line:00000}: version {version} of this long text\n"));
            var put = new PutRequest { Key = MemoryLoads.KeyOf("large"), Value = ByteString.CopyFromUtf8(value) };
            Assert.True((await member.Client.PutAsync(put, Eventually.Deadline)).IsOk);
        }

        await FullStore.FillAsync(member, 256);

        // These tabs are not watched for complaints, since the member may refuse their connections.
        IPage[] tabs = await Task.WhenAll(Enumerable.Range(0, 16).Select(_ => window.Page.Context.NewPageAsync()));
        await monitor.WatchAsync(ShowAllAsync(tabs));
        await Task.WhenAll(tabs.Select(tab => tab.CloseAsync()));

        await Eventually.TrueAsync("the history on a new page", async () =>
        {
            string page = await member.Process.Http.GetStringAsync(new Uri(History, UriKind.Relative), TestContext.Current.CancellationToken);
            return page.Contains("diff__line--added", StringComparison.Ordinal);
        });
        Tell(monitor.ToString());
    }

    /// <summary>The tabs share the processors, so each may end only when the work of all is done.</summary>
    private static Task ShowAllAsync(IPage[] tabs) =>
        Task.WhenAll(tabs.Select(tab => ShowHistoryOrRefusalAsync(tab, Testing.Patience.Long * tabs.Length / 2)));

    private static async Task ShowHistoryOrRefusalAsync(IPage tab, TimeSpan patience)
    {
        tab.SetDefaultTimeout((float)patience.TotalMilliseconds);
        await tab.GotoAsync(History);
        await tab.WaitForFunctionAsync("() => document.querySelector('[data-live] .diff__line--added, .notice--error, #connection:not([hidden])')");
    }
}
