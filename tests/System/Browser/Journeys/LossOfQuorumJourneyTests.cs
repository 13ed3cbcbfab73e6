using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>Two of three real nodes die. The pages of the third show its data, its age and why nothing can be written, and continue when there is a quorum again.</summary>
[Collection(BrowserCollection.Name)]
public sealed class LossOfQuorumJourneyTests(ChromiumFixture chromium)
{
    [Fact]
    public async Task Pages_open_from_local_state_and_say_how_old_it_is()
    {
        await using var cluster = ServerCluster.Prepare(new ClusterOptions());
        await cluster.StartAsync();
        ClusterMember left = await cluster.LeaderAsync();
        await using RemoteNode node = new(new Uri(left.Ports.ClientUrl));
        await node.PutAsync("/a/k", "kept");
        ClusterMember[] dead = [.. cluster.Members.Where(member => member != left)];
        await using Window window = await chromium.OpenAsync(new Uri(left.Ports.ClientUrl));
        window.Expect(Complaints.NodeGone);
        IPage page = window.Page;
        foreach (ClusterMember member in dead)
        {
            await member.KillAsync();
        }

        await window.GoAsync("/ui");
        await Assertions.Expect(page.Locator(".serving__word")).ToHaveTextAsync("No quorum");
        await window.GoAsync("/ui/keys?prefix=/a/&key=/a/k");
        await Assertions.Expect(page.Locator("pre.value")).ToHaveTextAsync("kept");
        await Assertions.Expect(page.Locator(".safety")).ToContainTextAsync("You see the data of this node, from ");
        await Assertions.Expect(page.KeyAction("Delete key…")).ToBeDisabledAsync();
        await window.GoAsync("/ui/users");
        await Assertions.Expect(page.Locator("main")).ToContainTextAsync("Anyone can read and change everything");
        await window.GoAsync("/ui/leases");
        await Assertions.Expect(page.Locator(".empty__title")).ToHaveTextAsync("No leases yet");

        await window.GoAsync("/ui/keys?prefix=/a/&key=/a/k");
        await cluster.RestartAsync(dead[0]);
        await Assertions.Expect(page.Locator(".safety")).ToHaveCountAsync(0);
        await node.PutAsync("/a/k", "new");
        await Assertions.Expect(page.Locator("main")).ToContainTextAsync("new");
    }
}
