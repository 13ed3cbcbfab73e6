using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Security;

/// <summary>Claims of signed tokens. REV stands for the current auth revision, NOW for the current time in seconds, both with an optional offset.</summary>
[Trait(Needs.Trait, Needs.Etcd)]
public sealed partial class JwtClaimTests : IDisposable
{
    private const string Served = "served";
    private const string NoToken = "etcdserver: invalid auth token";
    private const string Old = "etcdserver: revision of auth store is old";

    private static readonly (string Claims, string Outcome)[] Cases =
    [
        ("""{"username":"root","revision":REV,"exp":NOW+100}""", Served),
        ("""{"username":"root","revision":REV}""", Served),
        ("""{"username":"root","revision":REV,"exp":0}""", Served),
        ("""{"username":"root","revision":REV,"exp":NOW-100}""", NoToken),
        ("""{"username":"root","revision":REV,"exp":1.5}""", NoToken),
        ("""{"username":"root","revision":REV,"exp":-1}""", NoToken),
        ("""{"username":"root","revision":REV,"exp":9e99}""", NoToken),
        ("""{"username":"root","revision":REV,"exp":null}""", NoToken),
        ("""{"username":"root","revision":REV,"exp":"NOW+100"}""", NoToken),
        ("""{"username":"root","revision":REV,"nbf":NOW+100}""", NoToken),
        ("""{"username":"root","revision":REV,"nbf":NOW-100}""", Served),
        ("""{"username":"root","revision":REV,"nbf":NOW+100,"exp":NOW+200}""", NoToken),
        ("""{"username":"root","revision":REV,"nbf":0,"iat":0}""", Served),
        ("""{"username":"root","revision":REV,"nbf":"soon"}""", NoToken),
        ("""{"username":"root","revision":REV,"iat":NOW+100}""", NoToken),
        ("""{"username":"root","revision":REV,"iat":NOW-100,"nbf":NOW-100,"exp":NOW+100}""", Served),
        ("""{"username":"root","revision":REV,"iat":NOW-100.5}""", Served),
        ("""{"username":"root","revision":REV,"iat":null}""", NoToken),
        ("""{"username":"root","revision":REV.0}""", Served),
        ("""{"username":"root","revision":REVe0}""", Served),
        ("""{"username":"root","revision":REV.9}""", Served),
        ("""{"username":"root","revision":0.1e3}""", Served),
        ("""{"username":"root","revision":18446744073709551616}""", Served),
        ("""{"username":"root","revision":1e300}""", Served),
        ("""{"username":"root","revision":-1}""", Served),
        ("""{"username":"root","revision":1}""", Old),
        ("""{"username":"root","revision":1.99}""", Old),
        ("""{"username":"root","revision":1e999}""", NoToken),
        ("""{"username":"root","revision":"REV"}""", NoToken),
        ("""{"username":"root","revision":null}""", NoToken),
        ("""{"username":"root"}""", NoToken),
        ("""{"revision":REV}""", NoToken),
        ("""{"username":7,"revision":REV}""", NoToken),
        ("""{"username":null,"revision":REV}""", NoToken),
        ("""{"username":"nobody","revision":REV}""", "etcdserver: permission denied"),
        ("""{"username":"root","revision":REV,"aud":["x"],"sub":{}}""", Served),
        ("[]", NoToken),
        ("null", NoToken),
    ];

    private readonly string _keyFile = Path.GetTempFileName();
    private readonly byte[] _key = RandomNumberGenerator.GetBytes(32);

    public JwtClaimTests() => File.WriteAllBytes(_keyFile, _key);

    private string Flag => $"jwt,sign-method=HS256,priv-key={_keyFile}";

    public void Dispose() => File.Delete(_keyFile);

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Claims_are_validated_as_in_etcd()
    {
        await using AuthNode node = await AuthNode.StartAsync("--auth-token", Flag);
        await node.EnableAsync();
        ulong revision = (await node.Auth.StatusAsync(new AuthStatusRequest(), await node.LoginAsync("root", "rpw"))).AuthRevision;
        foreach ((string claims, string outcome) in Cases)
        {
            var caller = new CallContext { Token = Sign(claims, revision) };
            EtcdError? error = await RpcMatrixTests.ErrorOfAsync(() => node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("k") }, caller).AsTask());
            Assert.Equal((claims, outcome), (claims, error?.Message ?? Served));
        }
    }

    [Fact]
    public async Task The_real_etcd_validates_claims_the_same_way()
    {
        await using RealEtcdServer etcd = await RealEtcdServer.StartAsync("--auth-token", Flag);
        using var http = new HttpClient { BaseAddress = new Uri($"http://{etcd.Address}") };
        foreach ((string path, object body) in new (string, object)[]
        {
            ("user/add", new { name = "root", password = "rpw" }), ("role/add", new { name = "root" }), ("user/grant", new { user = "root", role = "root" }), ("enable", new { }),
        })
        {
            (await http.PostAsJsonAsync($"/v3/auth/{path}", body)).EnsureSuccessStatusCode();
        }

        using var login = JsonDocument.Parse(await (await http.PostAsJsonAsync("/v3/auth/authenticate", new { name = "root", password = "rpw" })).Content.ReadAsStringAsync());
        using var own = JsonDocument.Parse(Base64Url.DecodeFromChars(login.RootElement.GetProperty("token").GetString()!.Split('.')[1]));
        ulong revision = own.RootElement.GetProperty("revision").GetUInt64();
        foreach ((string claims, string outcome) in Cases)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, "/v3/kv/put") { Content = new StringContent("""{"key":"aw=="}""") };
            request.Headers.TryAddWithoutValidation("Authorization", Sign(claims, revision));
            using var answer = JsonDocument.Parse(await (await http.SendAsync(request)).Content.ReadAsStringAsync());
            Assert.Equal((claims, outcome), (claims, answer.RootElement.TryGetProperty("message", out JsonElement message) ? message.GetString() : Served));
        }
    }

    private string Sign(string claims, ulong revision)
    {
        string filled = Moment().Replace(claims, match => (DateTimeOffset.UtcNow.ToUnixTimeSeconds() + int.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture)).ToString(CultureInfo.InvariantCulture))
            .Replace("REV", revision.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal);
        string signed = Encode("""{"alg":"HS256","typ":"JWT"}""") + "." + Encode(filled);
        return signed + "." + Base64Url.EncodeToString(HMACSHA256.HashData(_key, Encoding.ASCII.GetBytes(signed)));
    }

    private static string Encode(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json));

    [GeneratedRegex("NOW([+-][0-9]+)")]
    private static partial Regex Moment();
}
