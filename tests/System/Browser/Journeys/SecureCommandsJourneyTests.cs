using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Harness;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>On a cluster with TLS, users and --join, the commands of pages work with what the pages say to add.</summary>
[Collection(BrowserCollection.Name)]
public sealed class SecureCommandsJourneyTests(ChromiumFixture chromium) : IDisposable
{
    private readonly TestDirectory _directory = new();
    private readonly ServerProgram _program = ServerProgram.WebEtcd();

    private string Password => File.ReadAllText(_directory["secrets/root.password"]).Trim();

    [Fact]
    public async Task A_key_is_written_and_read_and_a_member_is_added()
    {
        await CommandRun.OfAsync(_program.File, [.. _program.FirstArguments, "tls", "init", _directory["secrets"]]);
        (ServerPorts first, ServerPorts second) = (ServerPorts.Free(), ServerPorts.Free());
        string peer = Url(first.Peer);
        await using Window window = await chromium.OpenAsync(new Uri(Url(first.Client)));
        await using ServerNode founder = Launch(first, ["--name=n1", $"--initial-advertise-peer-urls={peer}", $"--join={peer}", "--cluster-size=1"]);
        await Eventually.PrintedAsync("ready to serve client requests", () => founder.Output);
        IPage page = window.Page;
        await page.GotoAsync("/ui/keys");
        await page.Locator("input[name=name]").FillAsync("root");
        await page.Locator("input[name=password]").FillAsync(Password);
        await page.GetByRole(AriaRole.Button, new() { Name = "Sign in" }).ClickAsync();
        Assert.Contains("OK", await RunAsync(page, "etcdctl"), StringComparison.Ordinal);
        await window.GoAsync("/ui/keys?key=hello");
        Assert.StartsWith("world", await RunAsync(page, "curl"), StringComparison.Ordinal);

        await window.GoAsync("/ui/cluster?do=add-learner");
        await AddAsync(page, second.PeerUrl);
        await Expect(page.Locator(".plan [role=alert]")).ToContainTextAsync("must begin with https://");
        await AddAsync(page, Url(second.Peer));
        await Expect(page.Locator(".member-steps")).ToContainTextAsync("neither --join nor --cluster-size");
        await window.AssertCleanAsync("the steps for a new member");
        string start = await page.Locator(".member-steps code").First.InnerTextAsync();
        string[] flags = start["webetcd ... ".Length..].Replace("NAME", "n2", StringComparison.Ordinal).Split(' ');
        await using ServerNode added = Launch(second, flags);
        await Eventually.TrueAsync("the promotion", async () =>
        {
            Assert.True(added.IsRunning, added.Output);
            string answer = await RunAsync(page, "etcdctl");
            return answer.Contains("promoted in cluster", StringComparison.Ordinal);
        });
        await Expect(page.Locator(".card--members .quorum__text")).ToContainTextAsync("Quorum is 2 of 2");

        // The nodes end before the window.
        window.Expect(Complaints.NodeGone);
    }

    public void Dispose() => _directory.Dispose();

    private static string Url(int port) => $"https://127.0.0.1:{port}";

    private static async Task AddAsync(IPage page, string url)
    {
        await page.GetByLabel("Peer URLs").FillAsync(url);
        await page.GetByRole(AriaRole.Button, new() { Name = "Add as learner" }).ClickAsync();
    }

    /// <summary>Adds the usual flags of this cluster. With the strict check, it would accept no learner in its first seconds.</summary>
    private ServerNode Launch(ServerPorts ports, string[] flags) => ServerNode.LaunchWith(_program, ports,
    [
        $"--tls-secret-file={_directory["secrets/secret.pem"]}", $"--root-password-file={_directory["secrets/root.password"]}",
        $"--advertise-client-urls={Url(ports.Client)}", $"--data-dir={_directory[$"{ports.Client}"]}", "--strict-reconfig-check=false", .. flags,
    ]);

    /// <summary>Without a terminal, curl and etcdctl ask for the password on standard input.</summary>
    private async Task<string> RunAsync(IPage page, string program)
    {
        ILocator command = page.Locator($".command:has(figcaption:text-is('{program}'))");
        await Expect(command.Locator(".command__note")).ToHaveTextAsync("Add --cacert with the path of the cluster's ca.pem.");
        string line = $"{await command.Locator("code").InnerTextAsync()} --cacert '{_directory["secrets/ca.pem"]}'";
        string path = $"PATH={Path.GetDirectoryName(ServerProgram.EtcdTool("etcdctl"))}:{Environment.GetEnvironmentVariable("PATH")}";
        CommandRun run = await CommandRun.OfAsync(
            "setsid", ["--wait", "env", path, "no_proxy=*", "bash", "-c", Commands.CommandStep.ExportTimeLimits + line], Password + "\n");
        return run.Output + run.Errors;
    }
}
