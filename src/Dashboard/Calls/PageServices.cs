using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Security;
using WebEtcd.Logic.Diffs;
using WebEtcd.Logic.Runs;
using WebEtcd.Logic.Work;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Calls;

/// <summary>
/// Gives pages their services, and checks each of their calls against the restrictions of the dashboard, because disabled buttons alone protect nothing. A
/// restricted page can use only the services in <see cref="RestrictedServices"/>, and if it is read-only, only their methods that change nothing.
/// </summary>
internal sealed class PageServices(IServiceProvider services, DashboardRestrictions restrictions)
{
    public static readonly EtcdError ReadOnly = new(StatusCode.PermissionDenied, "This dashboard is read-only (--ui=read-only): it shows the cluster and changes nothing.");

    public static readonly EtcdError NoQuorum = new(StatusCode.PermissionDenied, "You signed in without a quorum: this session can only read until a quorum is back.");

    public static readonly EtcdError MaskedBackup = new(StatusCode.PermissionDenied, "A backup contains values that are masked on the dashboard (--ui-mask-prefix), so it cannot be downloaded here.");

    public const string RootOnly = "Only users with the root role may do this.";

    public const string BackupIsForRoot = "A backup contains the keys of all users, so only users with the root role can download it.";

    private static readonly EtcdError UnreviewedService = new(StatusCode.PermissionDenied, "This dashboard is restricted (--ui=read-only, --ui-mask-prefix) and cannot use this service.");

    private Masks? _masks;

    /// <summary>Null until a component asks for it. A download has no page, and so no choice.</summary>
    private volatile SecretsChoice? _secretsChoice;

    public Masks Masks => _masks ??= new Masks(restrictions.MaskedPrefixes, isSwitchedOff: () => _secretsChoice?.AreShown == true);

    public SecretsChoice SecretsChoice => _secretsChoice ??= new SecretsChoice(services.GetRequiredService<NavigationManager>());

    public Ledger Ledger => field ??= services.GetRequiredService<Ledger>();

    public PageRuns Runs => new(services.GetRequiredService<RunService>(), this);

    public bool IsReadOnly => restrictions.IsReadOnly;

    /// <summary>The refusal of changes while <see cref="IsReadOnly"/>.</summary>
    public EtcdError ReadOnlyError => restrictions.ReadOnlyReason is { } reason ? new EtcdError(StatusCode.PermissionDenied, reason) : ReadOnly;

    /// <summary>Whether the user signed in without a quorum, and the cluster still has no quorum.</summary>
    public bool MayOnlyRead => services.GetService<PageUser>()?.Token is { } token && services.GetRequiredService<ICallerService>().MayOnlyRead(token);

    public T Get<T>()
        where T : notnull => Guard(services.GetRequiredService<T>());

    /// <summary>Returns a service, or null if this node does not have it.</summary>
    public T? Find<T>()
        where T : class => services.GetService<T>() is { } service ? Guard(service) : null;

    /// <summary>
    /// Returns the keys with their secrets in clear, which <see cref="Get"/> hides. Only for a key that the user has opened, and for code that copies values
    /// without showing them. Masked prefixes stay masked.
    /// </summary>
    public IKeyValueService GetKeysWithSecrets() =>
        new GuardedKeyValueService(services.GetRequiredService<IKeyValueService>(), this, new Masks(restrictions.MaskedPrefixes, hidesSecrets: false));

    /// <summary>
    /// Returns previews that are not searched for secrets, which takes most of their time. Only for code that shows none of them.
    /// Masked prefixes stay masked.
    /// </summary>
    public IKeyBrowserService GetPreviewsWithSecrets() =>
        new MaskedKeyBrowserService(services.GetRequiredService<IKeyBrowserService>(), Ledger, new Masks(restrictions.MaskedPrefixes, hidesSecrets: false));

    /// <summary>The note of a version that the user has read and opened, with its secrets in clear; null for a masked key.</summary>
    public string? NoteOfOpenKey(ReadOnlySpan<byte> key, long revision) =>
        Masks.IsMasked(key) ? null : services.GetRequiredService<IChangeLogService>().OriginOf(revision)?.Note;

    /// <summary>For lists that compare versions. Only its pairs and briefs hide secrets.</summary>
    public ValueHistory GetHistory() => new(GetKeysWithSecrets(), Ledger, Masks.OfPair, Masks.IsMasked);

    /// <summary>Why the page must not change anything now; null if it may.</summary>
    public EtcdError? RefusalOfChanges => IsReadOnly ? ReadOnlyError : MayOnlyRead ? NoQuorum : null;

    private T Guard<T>(T service)
        where T : notnull
    {
        if (RestrictedServices.FindMasking(typeof(T)) is { } masking)
        {
            return (T)masking(service, this);
        }

        if (RefusalOfChanges is null && !Masks.HasPrefixes)
        {
            return service;
        }

        if (RestrictedServices.Find(typeof(T)) is { } restriction)
        {
            return (T)restriction(service, this);
        }

        // Services of the node are requested by their interfaces. A class belongs to the dashboard or to the framework.
        bool isDashboardOrFrameworkType = !typeof(T).IsInterface && (typeof(T).Assembly == typeof(PageServices).Assembly || typeof(T).Namespace?.Split('.')[0] is nameof(System) or nameof(Microsoft));
        return isDashboardOrFrameworkType ? service : throw new EtcdException(UnreviewedService);
    }
}
