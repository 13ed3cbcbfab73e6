using System.Net;
using System.Text.Json.Nodes;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.FlagEffects;

/// <summary>The flags of the dashboard, as far as its prerendered pages show them.</summary>
public sealed class DashboardFlagTests : FlagTest
{
    [Fact]
    public async Task Pages_the_sign_in_form_and_the_view_have_the_name_and_colour_of_the_cluster()
    {
        const string Tag = """(?s)class="cluster-tag" data-color="red">.{0,200}>shop<""";
        string[] flags = ["--cluster-name=shop", "--cluster-color=red"];
        ClusterMember node = await StartNodeAsync(flags);
        string overview = (await node.GetAsync("/ui")).Text;
        JsonNode view = (await node.ReadViewAsync())["members"]![0]!;
        await node.TerminateAsync();

        node.Launch([.. flags, $"--root-password-file={WriteRootPassword()}"]);
        await node.WaitHealthyAsync();
        await AwaitAuthenticationAsync(node);

        Assert.Equal(("shop", "red"), ((string?)view["clusterName"], (string?)view["clusterColor"]));
        Assert.Matches(Tag, overview);
        Assert.Matches(Tag, (await node.GetAsync("/ui/login")).Text);
    }

    [Fact]
    public async Task A_read_only_dashboard_says_so_and_masks_values_that_the_APIs_return()
    {
        ClusterMember node = await StartNodeAsync("--dashboard=read-only", "--ui-mask-prefix=hidden/");
        await node.PutAsync("hidden/a", "the masked value");
        await node.PutAsync("open/a", "the open value");

        AssertHas("This dashboard is read-only", (await node.GetAsync("/ui/keys")).Text);
        foreach (string page in (string[])["/ui/keys?key=", "/ui/value?key="])
        {
            await AwaitPageAsync(node, page + "open/a", "the open value");
            AssertLacks("the masked value", await AwaitPageAsync(node, page + "hidden/a", "masked"));
        }

        Assert.Equal("the masked value", (await node.GetAsync("/api/v1/keys/hidden/a")).Text);
    }

    [Theory]
    [InlineData("--dashboard=on", HttpStatusCode.OK, true)]
    [InlineData("--dashboard=off", HttpStatusCode.NotFound, false)]
    [InlineData("--history-size=0", HttpStatusCode.OK, false)]
    public async Task Pages_and_their_archive_can_be_turned_off(string flag, HttpStatusCode ofPage, bool hasArchive)
    {
        ClusterMember node = await StartNodeAsync(flag);

        Assert.Equal(ofPage, (await node.GetAsync("/ui")).Status);

        // A node writes its archive at the latest when it stops.
        await node.TerminateAsync();
        string archive = Path.Combine(node.DataDirectory, "member", "store-history");
        Assert.Equal(hasArchive, Directory.Exists(archive) && Directory.GetFiles(archive).Length > 0);
    }

    /// <summary>A read can time out on a busy machine, and the page then shows an error.</summary>
    private static Task<string> AwaitPageAsync(ClusterMember node, string url, string text) => Eventually.GetAsync($"'{text}' at {url}", async () =>
        (await node.GetAsync(url)).Text is var page && page.Contains(text, StringComparison.Ordinal) ? page : null);
}
