using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Leases;
using WebEtcd.Node.Options;
using WebEtcd.Node.Tests.Consensus;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Security;

/// <summary>A complete member without network. Tests call its services like the APIs do.</summary>
internal sealed class AuthNode : IAsyncDisposable
{
    private readonly string _directory;
    private readonly ServiceProvider _services;

    private AuthNode(string directory, ServiceProvider services)
    {
        _directory = directory;
        _services = services;
    }

    public IKeyValueService Keys => Get<IKeyValueService>();

    public IAuthService Auth => Get<IAuthService>();

    public ILeaseService Leases => Get<ILeaseService>();

    public NodeRuntime Runtime => Get<NodeRuntime>();

    public T Get<T>()
        where T : notnull => _services.GetRequiredService<T>();

    public static async Task<AuthNode> StartAsync(params string[] flags) => await StartAsync(Directory.CreateTempSubdirectory("webetcd-auth-").FullName, flags);

    public static async Task<AuthNode> StartAsync(string directory, string[] flags, Action<IServiceCollection>? replace = null)
    {
        AuthNode node = Launch(directory, flags, replace);
        await node.Runtime.Consensus.Reads.WaitAsync(CancellationToken.None).AsTask().Soon();
        return node;
    }

    /// <summary>Starts a member whose environment has one variable.</summary>
    public static async Task<AuthNode> StartWithVariableAsync(string name, string value, params string[] flags)
    {
        string directory = Directory.CreateTempSubdirectory("webetcd-auth-").FullName;
        AuthNode node = Assemble(directory, "http://127.0.0.1:0", flags, replace: null, new() { [name] = value });
        node.Runtime.Start(TestParts.NoHooks);
        await node.Runtime.Consensus.Reads.WaitAsync(CancellationToken.None).AsTask().Soon();
        return node;
    }

    /// <summary>Starts a member without waiting for a leader.</summary>
    public static AuthNode Launch(string directory, string[] flags, Action<IServiceCollection>? replace = null)
    {
        AuthNode node = Assemble(directory, "http://127.0.0.1:0", flags, replace);
        node.Runtime.Start(TestParts.NoHooks);
        return node;
    }

    /// <summary>Starts a member that answers the calls of other members, without waiting for a leader.</summary>
    public static AuthNode LaunchMember(string peerUrl, string[] flags)
    {
        string directory = Directory.CreateTempSubdirectory("webetcd-auth-").FullName;
        AuthNode node = Assemble(directory, peerUrl, [$"--initial-advertise-peer-urls={peerUrl}", .. flags], replace: null);
        node.Runtime.Start(TestParts.NoHooks with { PeerCalls = node.Get<IEnumerable<PeerCall>>() });
        return node;
    }

    private static AuthNode Assemble(
        string directory, string peerUrl, string[] flags, Action<IServiceCollection>? replace, Dictionary<string, string?>? env = null)
    {
        // A single member campaigns at once, so the election timeout only gives its requests more time on a busy machine.
        NodeOptionsResult parsed = NodeOptionsParser.Parse(
            ["--data-dir", directory, "--listen-peer-urls", peerUrl, "--bcrypt-cost", "4", "--election-timeout", "10000", .. flags],
            env ?? []);
        Assert.Empty(parsed.Errors);
        var services = new ServiceCollection();
        services.AddLogging();
        services.AddSingleton<IHostApplicationLifetime, Lifetime>();
        services.AddNode(parsed.Options!);
        replace?.Invoke(services);
        return new AuthNode(directory, services.BuildServiceProvider());
    }

    /// <summary>The same helpers for a member that a web host runs. The host stops it, so do not dispose the result.</summary>
    public static AuthNode Of(IServiceProvider host) => new(directory: "", (ServiceProvider)host);

    public static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    /// <summary>Makes the member believe in a leader to which it has no connection. It still commits its own writes.</summary>
    public void LoseLeader() => Runtime.Consensus.State.LeaderId = Runtime.Identity.MemberId + 1;

    public void RegainLeader() => Runtime.Consensus.State.LeaderId = Runtime.Identity.MemberId;

    /// <summary>Runs a round of the revoker as if a year had passed.</summary>
    public async Task ExpireLeasesAsync()
    {
        ManualTime later = new();
        using ExpiredLeaseRevoker revoker = ActivatorUtilities.CreateInstance<ExpiredLeaseRevoker>(_services, new MonotonicClock(later));
        later.Advance(TimeSpan.FromDays(365));
        await revoker.RevokeExpiredAsync(CancellationToken.None);
    }

    /// <summary>Adds root with the password "rpw" and enables authentication.</summary>
    public async Task EnableAsync()
    {
        await AddUserAsync("root", "rpw");
        await Auth.UserGrantRoleAsync(new AuthUserGrantRoleRequest { User = "root", Role = "root" }, CallContext.None);
        await Auth.EnableAsync(new AuthEnableRequest(), CallContext.None);
    }

    public async Task AddUserAsync(string name, string password, CallContext? caller = null) =>
        await Auth.UserAddAsync(new AuthUserAddRequest { Name = name, Password = password }, caller ?? CallContext.None);

    /// <summary>Grants a user a role of the same name with these permissions.</summary>
    public async Task GrantAsync(string user, params (Permission.Types.Type Type, string Key, string End)[] permissions)
    {
        await Auth.RoleAddAsync(new AuthRoleAddRequest { Name = user }, CallContext.None);
        foreach ((Permission.Types.Type type, string key, string end) in permissions)
        {
            var permission = new Permission { PermType = type, Key = Bytes(key), RangeEnd = Bytes(end) };
            await Auth.RoleGrantPermissionAsync(new AuthRoleGrantPermissionRequest { Name = user, Perm = permission }, CallContext.None);
        }

        await Auth.UserGrantRoleAsync(new AuthUserGrantRoleRequest { User = user, Role = user }, CallContext.None);
    }

    /// <summary>A caller with the user's token.</summary>
    public async Task<CallContext> LoginAsync(string name, string password) => new()
    {
        Token = (await Auth.AuthenticateAsync(new AuthenticateRequest { Name = name, Password = password }, CallContext.None).AsTask().Soon()).Token,
        Peer = "127.0.0.1:1",
    };

    /// <summary>Stops the member and starts another one with its data.</summary>
    public async Task<AuthNode> RestartAsync(params string[] flags)
    {
        await StopAsync();
        return await StartAsync(_directory, flags);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Directory.Delete(_directory, recursive: true);
    }

    /// <summary>Stops the member, and keeps its data.</summary>
    public async Task StopAsync()
    {
        await Task.Run(Runtime.Dispose).Soon();
        await _services.DisposeAsync();
    }

    private sealed class Lifetime : IHostApplicationLifetime
    {
        public CancellationToken ApplicationStarted => CancellationToken.None;

        public CancellationToken ApplicationStopping => CancellationToken.None;

        public CancellationToken ApplicationStopped => CancellationToken.None;

        public void StopApplication()
        {
        }
    }
}
