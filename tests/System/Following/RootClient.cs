using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Following;

/// <summary>A client that signs in as root whenever the server asks for a user. For one call at a time.</summary>
internal sealed class RootClient(string url) : IDisposable
{
    public const string Password = "secret";
    public const string Login = $"root:{Password}";
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    private static readonly string[] SignInTexts = ["user name is empty", "invalid auth token", "revision of auth store is old"];
    private EtcdClient _client = new(url);

    public static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    /// <summary>Sends a call once, apart from signing in.</summary>
    public async Task<Answer<T>> TryAsync<T>(string method, IMessage request, MessageParser<T> parser, TimeSpan? timeout = null)
        where T : class, IMessage<T>
    {
        Answer<T> answer = await _client.CallAsync($"etcdserverpb.{method}", request, parser, timeout ?? Timeout);
        if (!SignInTexts.Any(text => answer.Text.Contains(text, StringComparison.Ordinal)))
        {
            return answer;
        }

        SignOut();
        if (await SignInAsync("root", Password) is { } token)
        {
            _client.Token = token;
        }

        return await _client.CallAsync($"etcdserverpb.{method}", request, parser, timeout ?? Timeout);
    }

    /// <summary>Call it after a restore: etcd does not answer a token whose log index it has not reached.</summary>
    public void SignOut()
    {
        _client.Dispose();
        _client = new EtcdClient(url);
    }

    /// <summary>Repeats a call that can be repeated, until it succeeds.</summary>
    public Task<T> CallAsync<T>(string method, IMessage request, MessageParser<T> parser)
        where T : class, IMessage<T> =>
        Eventually.GetAsync($"{method} at {url}", async () => (await TryAsync(method, request, parser)).Response);

    /// <summary>Returns the token; null if the user is refused.</summary>
    public async Task<string?> SignInAsync(string name, string password)
    {
        var request = new AuthenticateRequest { Name = name, Password = password };
        return (await _client.CallAsync("etcdserverpb.Auth/Authenticate", request, AuthenticateResponse.Parser, Timeout)).Response?.Token;
    }

    public Task<Answer<PutResponse>> TryPutAsync(string key, string value, long lease = 0) =>
        TryAsync("KV/Put", new PutRequest { Key = Bytes(key), Value = Bytes(value), Lease = lease }, PutResponse.Parser);

    /// <summary>Returns the revision.</summary>
    public async Task<long> PutAsync(string key, string value, long lease = 0) =>
        (await Eventually.GetAsync($"a put at {url}", async () => (await TryPutAsync(key, value, lease)).Response)).Header.Revision;

    /// <summary>Reads the member's own state below a prefix.</summary>
    public Task<RangeResponse> ListAsync(string prefix)
    {
        var request = new RangeRequest { Key = Bytes(prefix), RangeEnd = Bytes($"{prefix}~"), Serializable = true };
        return CallAsync("KV/Range", request, RangeResponse.Parser);
    }

    public async Task<long> RevisionAsync() => (await ListAsync("?")).Header.Revision;

    public async Task<long> GrantAsync(long seconds) =>
        (await CallAsync("Lease/LeaseGrant", new LeaseGrantRequest { TTL = seconds }, LeaseGrantResponse.Parser)).ID;

    public async Task<long> RemainingSecondsAsync(long lease) =>
        (await CallAsync("Lease/LeaseTimeToLive", new LeaseTimeToLiveRequest { ID = lease }, LeaseTimeToLiveResponse.Parser)).TTL;

    /// <summary>Returns whether the lease was renewed. The stream ends after its first request.</summary>
    public async Task<bool> TryRenewAsync(long lease, TimeSpan timeout) =>
        await TryAsync("Lease/LeaseKeepAlive", new LeaseKeepAliveRequest { ID = lease }, LeaseKeepAliveResponse.Parser, timeout) is { Response.TTL: > 0 };

    public Task AddUserAsync(string name, string password) =>
        CallAsync("Auth/UserAdd", new AuthUserAddRequest { Name = name, Password = password }, AuthUserAddResponse.Parser);

    public async Task AddRootAsync()
    {
        await AddUserAsync("root", Password);
        await CallAsync("Auth/UserGrantRole", new AuthUserGrantRoleRequest { User = "root", Role = "root" }, AuthUserGrantRoleResponse.Parser);
    }

    public Task EnableAuthenticationAsync() => CallAsync("Auth/AuthEnable", new AuthEnableRequest(), AuthEnableResponse.Parser);

    public Task ChangePasswordAsync(string name, string password) => CallAsync(
        "Auth/UserChangePassword", new AuthUserChangePasswordRequest { Name = name, Password = password }, AuthUserChangePasswordResponse.Parser);

    /// <summary>Whether a client without a user is refused.</summary>
    public async Task<bool> IsClosedAsync()
    {
        using var anonymous = new EtcdClient(url);
        Answer<RangeResponse> answer = await anonymous.RangeAsync(new RangeRequest { Key = Bytes("?"), Serializable = true }, Timeout);
        return answer.Text.Contains("user name is empty", StringComparison.Ordinal);
    }

    public void Dispose() => _client.Dispose();
}
