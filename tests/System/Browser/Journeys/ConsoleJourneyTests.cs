using System.Text.RegularExpressions;
using Google.Protobuf;
using Microsoft.Playwright;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Consoles;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Tls;
using WebEtcd.Testing.Network;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary><c>webetcd console</c> on the real etcd: three members that demand client certificates, with keys as Kubernetes has them.</summary>
[Collection(BrowserCollection.Name)]
public sealed partial class ConsoleJourneyTests(ChromiumFixture chromium)
{
    private const int Pods = 30;
    private const string NodeLease = "/registry/leases/kube-node-lease/node-1";

    [Fact]
    public async Task A_running_etcd_is_shown_through_the_death_of_its_leader_and_sees_only_reads()
    {
        using var directory = new TestDirectory();
        using var authority = new TestAuthority(directory.Root);
        TestCertificate certificate = authority.Issue("etcd");
        await using var etcd = ServerCluster.Prepare(new ClusterOptions { Program = ServerProgram.Etcd() });
        Dictionary<ClusterMember, string> urls = await StartWithTlsAsync(etcd, authority, certificate);
        ClusterMember first = await etcd.LeaderAsync();
        await FillAsync(first);
        Dictionary<string, string> variables = new()
        {
            ["ETCDCTL_CACERT"] = authority.File,
            ["ETCDCTL_CERT"] = certificate.CertFile,
            ["ETCDCTL_KEY"] = certificate.KeyFile,
        };
        Dictionary<string, double> before = await CountCallsAsync(etcd);

        // Only the leader is named, and without a scheme.
        using var console = ConsoleProcess.Launch(directory["temp"], [new Uri(urls[first]).Authority], variables);
        await console.OpenAsync();
        await using Window window = await chromium.OpenAsync(console.Address, width: 1440);
        IPage page = window.Page;
        await window.GoAsync(console.Address.AbsoluteUri);
        Assert.Equal(console.AddressOf("/ui").AbsoluteUri, page.Url);
        Assert.Empty(await page.Context.CookiesAsync(["http://127.0.0.1:1/", "http://127.0.0.1:1/ui"]));
        await Expect(page.Locator(".nav__link")).ToHaveTextAsync(["Overview", "Keys", "Changes and Watch", "Leases", "Space", "Busiest"]);
        await Expect(page.Locator(".page-head__lead")).ToContainTextAsync("3 of 3 members answer");
        await LookAtKeysAsync(window, urls[first]);

        Dictionary<string, double> after = await CountCallsAsync(etcd);
        Assert.Equal(
            ["LeaseLeases", "LeaseTimeToLive", "MemberList", "Range", "Snapshot", "Status", "Watch"],
            after.Keys.Where(method => after[method] > before[method]).Order(StringComparer.Ordinal));

        await page.Locator(".nav__link:text-is('Overview')").ClickAsync();
        await first.KillAsync();
        ClusterMember second = await etcd.LeaderAsync(but: first);
        await Expect(page.Locator("[data-leader]")).ToContainTextAsync($"{second.Name} is leader");
        await Expect(page.Locator(".problem__title")).ToHaveTextAsync([$"No answer from {first.Name}"]);
        await window.AssertCleanInBothThemesAsync("the overview of a console");
        await window.GoAsync("ui/changes?as=text");
        await page.Locator("input[name=changes-search]").FillAsync("/registry/");
        await page.Keyboard.PressAsync("Enter");
        await Expect(page.Locator(".live")).ToHaveTextAsync("Live");
        await PutAsync(second, NodeLease, "renewed");
        await Expect(page.Locator(".change").First).ToContainTextAsync("renewed");
        await page.Locator(".nav__link:text-is('Busiest')").ClickAsync();
        await Expect(page.Locator("main")).ToContainTextAsync("node-1");

        using var writing = ConsoleProcess.Launch(directory["temp"], [urls[second], "--allow-writes"], variables);
        await writing.OpenAsync();
        await window.GoAsync(writing.Address.AbsoluteUri);
        await page.Locator(".nav__link:text-is('Keys')").ClickAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "New key" }).ClickAsync();
        await Expect(page.Locator("input[name=key]")).ToBeFocusedAsync();
        await page.Locator("input[name=key]").FillAsync("/written");
        await page.Locator("textarea[name=value]").FillAsync("here");
        await page.GetByRole(AriaRole.Button, new() { Name = "Create" }).ClickAsync();
        await Expect(page.Locator("pre.value")).ToHaveTextAsync("here");
        Answer<RangeResponse> written = await second.Client.RangeAsync(new RangeRequest { Key = ByteString.CopyFromUtf8("/written") }, Eventually.Deadline);
        Assert.Equal("here", Assert.Single(written.Value.Kvs).Value.ToStringUtf8());

        string restore = await writing.ReadAsync("/ui/restore");
        Assert.Contains("Start with a dry run", restore, StringComparison.Ordinal);
        Assert.DoesNotContain("From a backup", restore, StringComparison.Ordinal);

        await page.GotoAsync("about:blank");
        Assert.All(await Task.WhenAll(console.StopAsync("TERM"), writing.StopAsync("TERM")), end => Assert.Equal(0, end.ExitCode));
        Assert.Empty(Directory.GetFileSystemEntries(directory["temp"]));
    }

    private static async Task LookAtKeysAsync(Window window, string endpoint)
    {
        IPage page = window.Page;
        await page.Locator(".nav__link:text-is('Keys')").ClickAsync();
        await Expect(page.GetByRole(AriaRole.Link, new() { Name = "Watch folder" })).ToBeVisibleAsync();
        await Expect(page.GetByRole(AriaRole.Button, new() { Name = "curl" })).ToHaveCountAsync(0);
        await page.GetByRole(AriaRole.Button, new() { Name = "Folder actions" }).ClickAsync();
        await Expect(page.GetByRole(AriaRole.Button, new() { Name = "Delete…" })).ToBeDisabledAsync();
        await page.Keyboard.PressAsync("Escape");
        await page.GetByRole(AriaRole.Button, new() { Name = "etcdctl" }).ClickAsync();
        await Expect(page.Locator("dialog .command figcaption")).ToHaveTextAsync(["etcdctl", "link"]);
        await Expect(page.Locator("dialog .command").First).ToContainTextAsync(endpoint);
        await window.GoAsync("ui/keys?find=image-17");
        await Expect(page.Locator(".hit__name")).ToHaveTextAsync(["web-17"]);
        await page.Locator(".nav__link:text-is('Changes and Watch')").ClickAsync();
        await Expect(page.Locator("main")).ToContainTextAsync("masterleases");
        await page.Locator(".nav__link:text-is('Space')").ClickAsync();
        await Expect(page.Locator(".space__sum")).ToContainTextAsync($"{Pods + 2} keys");
        await page.Locator(".nav__link:text-is('Leases')").ClickAsync();
        await Expect(page.Locator(".row--lease")).ToContainTextAsync("/registry/masterleases/10.0.0.1");
    }

    /// <summary>Each member advertises only its URL with TLS, and keeps a plain one for the test's own calls.</summary>
    private static async Task<Dictionary<ClusterMember, string>> StartWithTlsAsync(ServerCluster etcd, TestAuthority authority, TestCertificate certificate)
    {
        var urls = etcd.Members.ToDictionary(member => member, _ => $"https://127.0.0.1:{LoopbackPorts.Free()}");
        foreach ((ClusterMember member, string url) in urls)
        {
            member.Launch(etcd.InitialCluster, "new",
            [
                $"--listen-client-urls={member.Ports.ClientUrl},{url}", $"--advertise-client-urls={url}", "--client-cert-auth",
                $"--cert-file={certificate.CertFile}", $"--key-file={certificate.KeyFile}", $"--trusted-ca-file={authority.File}",
            ]);
        }

        await Task.WhenAll(etcd.Members.Select(member => member.WaitHealthyAsync()));
        return urls;
    }

    private static async Task FillAsync(ClusterMember member)
    {
        await Task.WhenAll(Enumerable.Range(0, Pods).Select(i => PutAsync(
            member, $"/registry/pods/shop/web-{i:d2}", $$$"""{"apiVersion":"v1","kind":"Pod","spec":{"containers":[{"image":"image-{{{i:d2}}}"}]}}""")));
        await PutAsync(member, NodeLease, "new");
        await PutAsync(member, "/registry/masterleases/10.0.0.1", "{}", (await member.Client.LeaseGrantAsync(3600)).Value.ID);
    }

    private static async Task PutAsync(ClusterMember member, string key, string value, long lease = 0)
    {
        var request = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value), Lease = lease };
        Assert.True((await member.Client.PutAsync(request, Eventually.Deadline)).IsOk);
    }

    /// <summary>Returns how often each method was called at all members, by etcd's own metrics.</summary>
    private static async Task<Dictionary<string, double>> CountCallsAsync(ServerCluster etcd)
    {
        string[] pages = await Task.WhenAll(etcd.Members.Select(member => member.Process.Http.GetStringAsync(new Uri("/metrics", UriKind.Relative))));
        return StartedCalls().Matches(string.Concat(pages))
            .GroupBy(match => match.Groups[1].Value, match => double.Parse(match.Groups[2].Value, System.Globalization.CultureInfo.InvariantCulture))
            .ToDictionary(calls => calls.Key, calls => calls.Sum());
    }

    [GeneratedRegex("""^grpc_server_started_total\{grpc_method="(\w+)".*\} (\S+)$""", RegexOptions.Multiline)]
    private static partial Regex StartedCalls();
}
