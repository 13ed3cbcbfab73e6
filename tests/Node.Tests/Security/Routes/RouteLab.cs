using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Backups.Jobs;
using WebEtcd.Node.Tests.Http2;
using WebEtcd.Node.Tests.Runs;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Auth;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Security.Routes;

/// <summary>A complete node with a user for each <see cref="Caller"/> and with something for each route to find, and a standby of it.</summary>
public sealed class RouteLab : IAsyncLifetime
{
    /// <summary>The response header with the pattern of the route that has answered.</summary>
    internal const string RouteHeader = "Test-Route";

    private const string Password = "rpw";
    private const long Lease = 7;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("webetcd-routes-");
    private string _backup = "";
    private int _names;

    internal ListeningNode Main { get; private set; } = null!;

    internal ListeningNode Standby { get; private set; } = null!;

    internal AuthNode Node => AuthNode.Of(Main.Services);

    public async ValueTask InitializeAsync()
    {
        string backups = _folder.CreateSubdirectory("backups").FullName;
        Main = await StartAsync("--max-request-bytes=32768", "--backup-schedule=24h", $"--backup-dir={backups}");
        await Node.AddUserAsync(NameOf(Caller.User), Password);
        await AddUserAsync(Caller.Reader, Permission.Types.Type.Read);
        await AddUserAsync(Caller.Writer, Permission.Types.Type.Readwrite);
        await Node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("private/plan"), Value = AuthNode.Bytes("kept") }, CallContext.None);
        await Node.EnableAsync();

        string passwordFile = Path.Combine(_folder.FullName, "password");
        await File.WriteAllTextAsync(passwordFile, Password);
        Standby = await StartAsync($"--follow=http://{Main.Plain}", "--follow-user=root", $"--follow-password-file={passwordFile}");
        Node.Get<BackupJobs>().Full.RequestBackup();
        await Patience.UntilAsync(() => HasSavedBackup() && Standby.Get<IFollowService>().Current.Phase == FollowPhase.Following);
        _backup = (await Node.Get<IBackupReadService>().ListAsync(await LoginAsync(Main, Caller.Root))).Backups[^1].Name;
    }

    public async ValueTask DisposeAsync()
    {
        await Standby.DisposeAsync();
        await Main.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    /// <summary>Signs in each time, because a row changes the passwords.</summary>
    internal static async Task<CallContext> LoginAsync(ListeningNode node, Caller caller) =>
        caller == Caller.Anonymous ? CallContext.None : await AuthNode.Of(node.Services).LoginAsync(NameOf(caller), Password);

    /// <summary>Describes what a refused call must not change on the main node. Each change of a user or a role raises the auth revision.</summary>
    internal string DescribeState()
    {
        EtcdStateMachine machine = Node.Runtime.State.Machine;
        AuthState auth = machine.Auth.State;
        return $"revision {machine.Kv.CurrentRevision}, auth revision {auth.Revision}, "
            + $"named tokens {string.Join(' ', auth.NamedTokens.All.Select(static token => token.Id).Order())}, "
            + $"limits {string.Join(' ', machine.Limits.Folders.All.Select(static folder => folder.Limit))}, "
            + $"leases {string.Join(' ', machine.Leases.Records().Select(static lease => (lease.Id, lease.TtlSeconds)))}";
    }

    /// <summary>Puts back what earlier calls have removed, and returns a function that fills in the words of these texts.</summary>
    internal async Task<Func<string, string>> PrepareAsync(string texts)
    {
        CallContext root = await LoginAsync(Main, Caller.Root);
        Dictionary<string, string> words = new() { ["$backup"] = _backup, ["$name"] = $"token{_names++}" };
        if (texts.Contains("$run", StringComparison.Ordinal))
        {
            words["$run"] = await CreateUnfinishedRunAsync(root);
        }

        if (texts.Contains("$token", StringComparison.Ordinal))
        {
            words["$token"] = (await Node.CreateTokenAsync(NameOf(Caller.Writer), name: $"token{_names++}")).Token.Id;
        }

        if (texts.Contains("limits", StringComparison.Ordinal))
        {
            // The rows set another size, so that a refused call that has set it is noticed.
            await Node.Get<ILimitService>().SetAsync(new FolderLimit("team/"u8.ToArray(), 1 << 29, 0, ReportsOnly: false), root);
        }

        if (texts.StartsWith("follow", StringComparison.Ordinal))
        {
            // A new password that arrived later would end the logins at the standby.
            await Patience.UntilAsync(() => PasswordsOf(Standby).SequenceEqual(PasswordsOf(Main)));
        }

        words["$revision"] = $"{await PutPlanAsync(root)}";
        return text => words.Aggregate(text, static (filled, word) => filled.Replace(word.Key, word.Value, StringComparison.Ordinal));
    }

    private static string NameOf(Caller caller) => caller.ToString().ToLowerInvariant();

    private static IEnumerable<object?> PasswordsOf(ListeningNode node) =>
        Enum.GetValues<Caller>().Select(caller => node.Get<AuthStore>().State.FindUser(NameOf(caller))?.Password);

    private static Task<ListeningNode> StartAsync(params string[] flags) =>
        ListeningNode.StartAsync(static services => services.AddSingleton<IStartupFilter, RouteNaming>(), ["--bcrypt-cost=4", .. flags]);

    private bool HasSavedBackup()
    {
        using ClusterSubscription subscription = Node.Get<IClusterObserver>().Subscribe();
        return subscription.Initial.RecentEvents.Any(static item => item.Kind == ClusterEventKind.BackupSaved);
    }

    private async Task AddUserAsync(Caller caller, Permission.Types.Type permission)
    {
        await Node.AddUserAsync(NameOf(caller), Password);
        await Node.GrantAsync(NameOf(caller), (permission, "team/", "team0"));
    }

    /// <summary>Returns the revision in which the key got its value and its lease.</summary>
    private async Task<long> PutPlanAsync(CallContext root)
    {
        var plan = new PutRequest { Key = AuthNode.Bytes("team/plan"), Value = AuthNode.Bytes(RouteMatrix.Secret), Lease = Lease };
        if ((await Node.Keys.RangeAsync(new RangeRequest { Key = plan.Key }, root)).Kvs is [{ Lease: Lease } key] && key.Value == plan.Value)
        {
            return key.ModRevision;
        }

        if ((await Node.Leases.TimeToLiveAsync(new LeaseTimeToLiveRequest { ID = Lease }, root)).TTL < 0)
        {
            await Node.Leases.GrantAsync(new LeaseGrantRequest { ID = Lease, TTL = 86400 }, root);
        }

        return (await Node.Keys.PutAsync(plan, root)).Header.Revision;
    }

    private async Task<string> CreateUnfinishedRunAsync(CallContext root)
    {
        RunBench writer = new(Node, await LoginAsync(Main, Caller.Writer));
        if (await writer.Service.ListAsync(writer.Call) is [var unfinished, ..])
        {
            await writer.Service.DismissAsync(unfinished.Mark, root);
        }

        // Each key fills more than half of a step.
        string from = $"team/from{_names++}/";
        string value = new('v', (int)(Node.Get<IRunLog>().Limits.RequestBytes / 2));
        await writer.PutAsync((from + "a", value));
        await writer.PutAsync((from + "b", value));
        string mark = (await writer.RunAsync(await writer.PlanCopyAsync(from, $"team/to{_names++}/"), steps: 1)).Mark!.ToString();
        Assert.Single(await writer.Service.ListAsync(writer.Call));
        return mark;
    }

    private sealed class RouteNaming : IStartupFilter
    {
        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use(static (http, inner) =>
        {
            http.Response.OnStarting(() =>
            {
                http.Response.Headers[RouteHeader] = (http.GetEndpoint() as RouteEndpoint)?.RoutePattern.RawText;
                return Task.CompletedTask;
            });
            return inner(http);
        }));
    }
}
