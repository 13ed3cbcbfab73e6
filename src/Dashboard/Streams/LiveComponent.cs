using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.JSInterop;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Cluster;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Security;
using WebEtcd.Logic.Cluster;
using WebEtcd.Logic.Work;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Streams;

/// <summary>A component that renders again when the cluster changes, as often as <see cref="ClusterFeed"/> allows.</summary>
public abstract class LiveComponent : ComponentBase, IAsyncDisposable
{
    /// <summary>True in the work that a change of the cluster has started.</summary>
    private static readonly AsyncLocal<bool> IsUpdating = new();

    private readonly CancellationTokenSource _closed = new();
    private readonly RequestSequence _navigations = new();
    private (string? Cluster, string? Copy, bool IsCopy) _renderedRefusals;
    private bool? _isRoot;
    private int _rightsVersion;
    private PageServices? _pageServices;
    private PageUser _user = null!;
    private IJSRuntime _script = null!;
    private NavigationManager _navigation = null!;
    private IFollowService? _followService;
    private IConsoleService? _console;
    private SecretsChoice? _secretsChoice;
    private Task _refresh = Task.CompletedTask;

    protected LiveComponent() => PageClosed = _closed.Token;

    [Inject]
    private protected IServiceProvider Services { get; set; } = null!;

    private protected ClusterFeed Feed { get; private set; } = null!;

    /// <summary>Canceled when the component leaves the page. Calls that were waiting then end after the component is disposed, so this must still work.</summary>
    private protected CancellationToken PageClosed { get; }

    /// <summary>The context of service calls for the user of the page. They are canceled when the component leaves the page.</summary>
    private protected CallContext Call => _user.Call(isAutomatic: IsUpdating.Value, PageClosed);

    /// <summary>Like <see cref="Call"/>, for a read that only finds out what to offer. Its refusal is no attempt of the user.</summary>
    private protected CallContext AutomaticCall => _user.Call(isAutomatic: true, PageClosed);

    /// <summary>The session token of the user; null when authentication is off.</summary>
    private protected string? Token => _user.Token;

    /// <inheritdoc cref="PageUser.Rights"/>
    private protected PageRights UserRights => _user.Rights;

    private protected Ledger Ledger => ServicesOfCircuit.Ledger;

    private PageServices ServicesOfCircuit => _pageServices ??= Services.GetRequiredService<PageServices>();

    /// <summary>Whether the dashboard was started read-only.</summary>
    private protected bool IsReadOnly => _pageServices is { IsReadOnly: true };

    /// <summary>Whether the user signed in without a quorum, and the cluster still has no quorum.</summary>
    private protected bool SignedInWithoutQuorum => _pageServices is { MayOnlyRead: true };

    /// <summary>Whether this node is without a leader or a quorum. Its data can then be out of date.</summary>
    private protected bool HasNoLeader => ClusterSummary.Of(Feed.View) is { Health: ClusterHealth.Unavailable, Voters: > 0 };

    /// <summary>Why the cluster cannot be changed now; null when it can. Controls that change something are disabled and show this as their title.</summary>
    private protected string? ClusterRefusal => IsReadOnly ? _pageServices!.ReadOnlyError.Message : Feed.QuorumLoss;

    /// <summary>What <c>webetcd console</c> shows; null on a member of a cluster. The view of <see cref="Feed"/> then describes only a copy.</summary>
    private protected ConsoleSubject? Subject => _console?.Current;

    /// <summary>Whether this is a console that changes nothing. It leaves out the links that begin a change.</summary>
    private protected bool IsReadOnlyConsole => _console is not null && IsReadOnly;

    /// <summary>How this cluster copies another one; null if it does not, or has taken over.</summary>
    private protected FollowStatus? Copy => _followService?.Current is { Phase: not FollowPhase.Independent } status ? status : null;

    /// <summary>Why this copy refuses changes of keys; null if it forwards them, or is no copy.</summary>
    private protected string? CopyRefusal => Subject is RunningSource { HasOtherHistory: true }
        ? "The cluster was restored or replaced: start the console again."
        : Copy is { ForwardsWrites: false } or { HasOtherHistory: true } ? "This cluster is a standby: make changes at its source." : null;

    /// <summary>Like <see cref="ClusterRefusal"/>, for keys, leases and compactions, which a copy changes only by forwarding.</summary>
    private protected string? WriteRefusal => ClusterRefusal ?? CopyRefusal;

    /// <summary>Like <see cref="ClusterRefusal"/>, for users, roles and other settings, which a copy never changes.</summary>
    private protected string? SettingsRefusal => ClusterRefusal ?? (Copy is null ? null : "This cluster is a standby: make this change at its source.");

    /// <summary>All that the reasons for disabled controls depend on.</summary>
    private (string? Cluster, string? Copy, bool IsCopy) Refusals => (ClusterRefusal, CopyRefusal, Copy is not null);

    /// <summary>Why one key cannot be written now; null if it can.</summary>
    private protected string? WriteRefusalFor(ReadOnlySpan<byte> key) => WriteRefusal ?? (IsMasked(key) ? Masks.Refusal.Message : null);

    /// <summary>Whether the value of the key is neither shown nor written on this dashboard.</summary>
    private protected bool IsMasked(ReadOnlySpan<byte> key) => _pageServices?.Masks.IsMasked(key) == true;

    /// <summary>Whether the user has switched on the secrets in the lists of this page.</summary>
    private protected bool ShowsSecrets => _secretsChoice?.AreShown == true;

    /// <summary>The download address of a value; null when the value is masked.</summary>
    private protected string? FileOf(ReadOnlySpan<byte> key, long revision) => _pageServices?.Masks.IsMasked(key) == true ? null : ValueLink.Of(key, revision);

    /// <summary>Why backups cannot be downloaded from this dashboard; null when they can.</summary>
    private protected string? BackupRefusal => IsReadOnly ? PageServices.ReadOnly.Message : _pageServices is { Masks.HasPrefixes: true } ? PageServices.MaskedBackup.Message : null;

    /// <summary>Whether to show what only root sees; false until <see cref="FollowRootAsync"/> has its answer.</summary>
    private protected bool IsKnownRoot => _isRoot == true;

    /// <summary>Like <see cref="IsKnownRoot"/>, but true until the answer, for controls that would otherwise flicker.</summary>
    private protected bool MayBeRoot => _isRoot != false;

    /// <summary>Reads whether the user is root. From then on, the component renders again when that changes.</summary>
    private protected async Task FollowRootAsync() => _isRoot = await MayActAsRootAsync();

    /// <summary>
    /// Whether to offer actions that only root may do; true if authentication is off. The services check the rights again. Works without a quorum, from the state of this node.
    /// </summary>
    private protected async Task<bool> MayActAsRootAsync()
    {
        try
        {
            return await Services.GetRequiredService<ICallerService>().MayActAsRootAsync(Call);
        }
        catch (Exception e) when (e is EtcdException || (e is OperationCanceledException && PageClosed.IsCancellationRequested))
        {
            // SessionNote opens the login when the session has ended.
            return false;
        }
    }

    /// <summary>Whether to offer writing a key; true when the rights cannot be read. The services check them again.</summary>
    private protected async Task<bool> MayWriteAsync(ReadOnlyMemory<byte> key)
    {
        try
        {
            return await Services.GetRequiredService<ICallerService>().MayWriteAsync(Get<IAccessService>(), key, Call);
        }
        catch (Exception e) when (e is EtcdException || (e is OperationCanceledException && PageClosed.IsCancellationRequested))
        {
            return true;
        }
    }

    /// <summary>Whether <see cref="ActAsync"/> runs an action. The buttons that start one are disabled meanwhile.</summary>
    private protected bool IsActing { get; private set; }

    /// <summary>Runs a read like <see cref="ActAsync"/>. The user has not asked for it, so an action that comes meanwhile waits for its end.</summary>
    private protected Task RefreshAsync(Func<Task> read) => IsActing ? Task.CompletedTask : _refresh = ActAsync(read);

    /// <summary>Runs an action of the user or a read, unless one is running. Ends quietly when the page is closed meanwhile.</summary>
    private protected async Task ActAsync(Func<Task> action)
    {
        await _refresh.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (IsActing)
        {
            return;
        }

        IsActing = true;
        try
        {
            await UntilClosedAsync(action);
        }
        finally
        {
            IsActing = false;
        }
    }

    /// <summary>Call it before a request whose answer opens another address. A later call outdates the earlier one.</summary>
    private protected PendingNavigation BeginNavigation() => new(_script, _navigation.Uri, _navigations.Begin(), PageClosed);

    /// <summary>Waits for calls of services, and ends quietly when the page is closed meanwhile.</summary>
    private protected async Task UntilClosedAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (OperationCanceledException) when (PageClosed.IsCancellationRequested)
        {
            // Nobody sees the result.
        }
    }

    /// <summary>Returns a service of the circuit. Do not call it while rendering: a component can render once more after its circuit was disposed.</summary>
    private protected T Get<T>()
        where T : notnull => ServicesOfCircuit.Get<T>();

    /// <summary>Returns a service like <see cref="Get"/>, or null if this node does not have it.</summary>
    private protected T? Find<T>()
        where T : class => ServicesOfCircuit.Find<T>();

    /// <inheritdoc cref="PageServices.GetKeysWithSecrets"/>
    private protected IKeyValueService GetKeysWithSecrets() => ServicesOfCircuit.GetKeysWithSecrets();

    private protected PageRuns Runs => ServicesOfCircuit.Runs;

    protected override void OnInitialized()
    {
        Feed = Get<ClusterFeed>();
        _followService = Find<IFollowService>();
        _console = Services.FindConsole();
        _user = Services.GetRequiredService<PageUser>();
        _rightsVersion = _user.RightsVersion;
        _script = Services.GetRequiredService<IJSRuntime>();
        _navigation = Services.GetRequiredService<NavigationManager>();
        _secretsChoice = ServicesOfCircuit.SecretsChoice;
        _secretsChoice.Toggled += OnSecretsToggled;
        _renderedRefusals = Refusals;
    }

    // Runs before each render but the first.
    protected sealed override bool ShouldRender()
    {
        _renderedRefusals = Refusals;
        return true;
    }

    protected override void OnAfterRender(bool firstRender)
    {
        if (firstRender)
        {
            Feed.Follow();
            if (KeepsSession)
            {
                Feed.ChangedEvenIfHidden += OnClusterChangedAsync;
            }
            else
            {
                Feed.Changed += OnClusterChangedAsync;
            }
        }
    }

    /// <summary>Whether the user's session depends on the updates of this component, so that a hidden tab must not delay them.</summary>
    private protected virtual bool KeepsSession => false;

    /// <summary>Called when the cluster has changed. Renders by default.</summary>
    private protected virtual Task ClusterChangedAsync()
    {
        StateHasChanged();
        return Task.CompletedTask;
    }

    /// <summary>Called when the user shows or hides secrets. A list reads its values again here. The component renders afterwards.</summary>
    private protected virtual Task SecretsToggledAsync() => Task.CompletedTask;

    /// <summary>
    /// Called when the user's permissions have changed, which raises no revision. A component reads its rights and its data again here, or
    /// makes that due for <see cref="ClusterChangedAsync"/>, which follows. The component renders afterwards.
    /// </summary>
    private protected virtual Task RightsChangedAsync() => Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        _secretsChoice?.Toggled -= OnSecretsToggled;
        Feed.Changed -= OnClusterChangedAsync;
        Feed.ChangedEvenIfHidden -= OnClusterChangedAsync;
        await _closed.CancelAsync();
        await LeaveAsync();
        _closed.Dispose();
        GC.SuppressFinalize(this);
    }

    /// <summary>Releases resources of the derived component.</summary>
    private protected virtual ValueTask LeaveAsync() => ValueTask.CompletedTask;

    private Task OnClusterChangedAsync() => UpdateAsync(async () =>
    {
        IsUpdating.Value = true;

        // Some components render only for new data. This comes first, because their reads can hang without a quorum.
        if (_renderedRefusals != Refusals)
        {
            StateHasChanged();
        }

        bool hasOtherRights = _rightsVersion != _user.RightsVersion;
        _rightsVersion = _user.RightsVersion;

        // The menu reads the rights at intervals, so either answer can be the older one.
        if (_isRoot is { } wasRoot && wasRoot != _user.Rights.IsRoot && await MayActAsRootAsync() != wasRoot)
        {
            (_isRoot, hasOtherRights) = (!wasRoot, true);
        }

        if (hasOtherRights)
        {
            await RightsChangedAsync();
            StateHasChanged();
        }

        await ClusterChangedAsync();
    });

    private void OnSecretsToggled() => _ = UpdateAsync(async () =>
    {
        await SecretsToggledAsync();
        StateHasChanged();
    });

    /// <summary>Runs work on the thread that renders. An error belongs to this component, and ends no other updates.</summary>
    private protected async Task UpdateAsync(Func<Task> update)
    {
        if (PageClosed.IsCancellationRequested)
        {
            return;
        }

        try
        {
            await InvokeAsync(update);
        }
        catch (Exception error) when (error is OperationCanceledException || PageClosed.IsCancellationRequested)
        {
            // The component has left the page, or the browser did not answer in time. Then the next change tries again.
        }
        catch (Exception error)
        {
            await DispatchExceptionAsync(error);
        }
    }
}
