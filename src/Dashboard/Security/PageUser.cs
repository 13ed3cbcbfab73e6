using System.Security.Claims;
using Microsoft.AspNetCore.Components.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Security;

/// <summary>The user of one circuit, or of one page that is rendered without a circuit.</summary>
internal sealed class PageUser(IServiceProvider services)
{
    private CallOrigin? _origin;
    private PageRights _assumedRights = PageRights.All;
    private PageRights? _readRights;

    public event Action? RightsChanged;

    /// <summary>The rights as the menu has last read them. Set them only on the thread that renders.</summary>
    public PageRights Rights
    {
        get => _readRights ?? _assumedRights;
        set
        {
            bool isOther = Rights != value;
            RightsVersion += isOther && _readRights is not null ? 1 : 0;
            _readRights = value;
            if (isOther)
            {
                RightsChanged?.Invoke();
            }
        }
    }

    /// <summary>Increases when a read finds other rights than the read before it. The first read is as new as the data of the page.</summary>
    public int RightsVersion { get; private set; }

    /// <summary>Until the first read has ended, hides what only root sees from other users. That read can wait for the leader.</summary>
    public void AssumeRoot(bool isRoot)
    {
        _assumedRights = PageRights.All with { IsRoot = isRoot };
        RightsChanged?.Invoke();
    }

    /// <summary>The user of a download. The framework sets the authentication state only for requests that render a page, so this method sets it.</summary>
    public static PageUser Of(HttpContext http)
    {
        (http.RequestServices.GetService<AuthenticationStateProvider>() as IHostEnvironmentAuthenticationStateProvider)?.SetAuthenticationState(Task.FromResult(new AuthenticationState(http.User)));
        return http.RequestServices.GetRequiredService<PageUser>();
    }

    /// <summary>The session token; null when authentication is off.</summary>
    public string? Token => User is { } user ? PageSession.TokenOf(user) : null;

    /// <summary>Times in the time zone of the browser.</summary>
    public LocalTime Time => User is { } user ? LocalTime.Of(PageSession.ZoneOf(user)) : LocalTime.Utc;

    /// <summary>The name of the signed-in user; null when authentication is off.</summary>
    public string? Name => User is { } user ? PageSession.NameOf(user) : null;

    // The address of the browser goes into log entries and the audit log.
    private CallOrigin Origin => _origin ??= new CallOrigin(ChangeSource.Dashboard, User is { } user ? PageSession.AddressOf(user) : "");

    /// <summary>The context of service calls that a page makes for this user.</summary>
    public CallContext Call(CancellationToken cancellation) => Call(isAutomatic: false, cancellation);

    /// <param name="isAutomatic">True if the user has not asked for the call.</param>
    public CallContext Call(bool isAutomatic, CancellationToken cancellation) => new()
    {
        Token = Token,
        Peer = "dashboard",
        Origin = Origin,
        AcceptsLocalState = true,
        IsFromPage = true,
        IsAutomatic = isAutomatic,
        ReadsInBursts = true,
        Cancellation = cancellation,
    };

    private ClaimsPrincipal? User
    {
        get
        {
            // The user is known from the request that opened the circuit, so there is nothing to wait for. It is kept, because a page can render once more
            // after its circuit has ended.
            if (field is null && services.GetService<AuthenticationStateProvider>()?.GetAuthenticationStateAsync() is { IsCompletedSuccessfully: true } state)
            {
                field = state.Result.User;
            }

            return field;
        }
    }
}

/// <summary>Rights of the user of a page. Everything is allowed while authentication is off.</summary>
internal static class CallerRights
{
    /// <exception cref="Shared.Errors.EtcdException">The session is invalid.</exception>
    public static async ValueTask<bool> MayActAsRootAsync(this ICallerService callers, CallContext call) =>
        !callers.IsAuthenticationEnabled || await callers.IsRootAsync(call);

    /// <exception cref="Shared.Errors.EtcdException">The session is invalid.</exception>
    public static async ValueTask<bool> MayWriteAsync(this ICallerService callers, IAccessService access, ReadOnlyMemory<byte> key, CallContext call) =>
        !callers.IsAuthenticationEnabled || (await access.ExplainAsync(new AccessQuery(await callers.NameAsync(call), key, default), call)).MayWrite;
}
