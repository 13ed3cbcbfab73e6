using System.Collections.Concurrent;
using System.Diagnostics;
using Grpc.Core;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Client.Calls;

/// <summary>Signs in with the user and password, and keeps the token for all calls.</summary>
internal sealed class TokenKeeper
{
    // Members throttle the failed logins of an address. An outdated password must not use up the tries of other programs there.
    private const int FirstRefusalSeconds = 5;
    private const int MaxRefusalSeconds = 60;

    private readonly string? _user;
    private readonly string _password;

    // One for each member, so that a sign-in at a frozen member does not hold up that at another one.
    private readonly ConcurrentDictionary<Endpoint, SemaphoreSlim> _signInLocks = [];
    private volatile Refusal? _refusal;
    private volatile string? _token;

    public TokenKeeper(EtcdClientOptions options)
    {
        _user = string.IsNullOrEmpty(options.User) ? null : options.User;
        _password = options.Password ?? "";
        if (_user is null && _password.Length > 0)
        {
            throw new ArgumentException("a Password is given without its User");
        }
    }

    public bool HasUser => _user is not null;

    /// <summary>Whether the password was refused so recently that it is not sent again yet.</summary>
    public bool IsRefused => _refusal is { IsRecent: true };

    /// <summary>The token; null without a user, empty if the cluster has no authentication.</summary>
    public async ValueTask<string?> GetAsync(Endpoint endpoint, CancellationToken cancellationToken)
    {
        string? token = _token;
        if (_user is null || token is not null)
        {
            return token;
        }

        SemaphoreSlim signInLock = _signInLocks.GetOrAdd(endpoint, _ => new SemaphoreSlim(1, 1));
        await signInLock.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            return _token ??= await AuthenticateAsync(endpoint, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            signInLock.Release();
        }
    }

    /// <summary>Discards a token that a member rejected. The next call gets a new token, unless another call has already done so.</summary>
    public void Forget(string? token) => Interlocked.CompareExchange(ref _token, null, token);

    private async Task<string> AuthenticateAsync(Endpoint endpoint, CancellationToken cancellationToken)
    {
        Refusal? last = _refusal;
        if (last is { IsRecent: true })
        {
            throw new RpcException(last.Status);
        }

        try
        {
            AuthenticateRequest request = new() { Name = _user, Password = _password };
            AuthenticateResponse answer = await endpoint.Users.AuthenticateAsync(request, cancellationToken: cancellationToken).ConfigureAwait(false);
            _refusal = null;
            return answer.Token;
        }
        catch (RpcException error) when (error.Status.Detail.Contains("authentication is not enabled", StringComparison.Ordinal))
        {
            return "";
        }
        catch (RpcException error) when (error.Status.Detail.Contains("authentication failed", StringComparison.Ordinal))
        {
            int seconds = last is null ? FirstRefusalSeconds : Math.Min(MaxRefusalSeconds, 2 * last.Seconds);
            _refusal = new Refusal(error.Status, Stopwatch.GetTimestamp(), seconds);
            throw;
        }
    }

    private sealed record Refusal(Status Status, long At, int Seconds)
    {
        public bool IsRecent => Stopwatch.GetElapsedTime(At).TotalSeconds < Seconds;
    }
}
