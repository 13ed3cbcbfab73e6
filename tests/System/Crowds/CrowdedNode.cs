using System.Text;
using System.Text.Json;
using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Crowds;

/// <summary>Fills a node with the hardest values, and turns authentication on.</summary>
internal static class CrowdedNode
{
    /// <summary>The folder of the user.</summary>
    public const string Folder = "app/";

    public const string Password = "crowd-password";
    public const long Lease = 1;

    public static IReadOnlyDictionary<string, Func<int, byte[]>> Values { get; } = new Dictionary<string, Func<int, byte[]>>
    {
        ["hard/flags"] = HardValues.Ordinary["flags"],
        ["hard/resource"] = HardValues.Crafted["deep-resource"],
        ["hard/fields"] = HardValues.Crafted["unknown-fields"],
        ["hard/xml"] = HardValues.Crafted["deep-xml"],
        ["hard/patterns"] = static version => Utf8($"needle {version}" + HardValues.Repeat("\n[" + HardValues.Repeat("Pw", 60), 2300)),
        ["hard/references"] = static version => Utf8($"needle: {version}\npassword: {HardValues.Repeat("$a", 65_000)}"),
        ["hard/escapes"] = static version => Utf8($"needle {version}" + new string('\u0001', 1_400_000)),
        ["grows"] = static version => Utf8($"<r needle=\"{version}\"{string.Concat(Enumerable.Range(0, 150).Select(i => $" z{i}=\"\""))}/>"),
    };

    public static async Task FillAsync(ServerNode node, HttpClient http)
    {
        using EtcdClient client = new(node.Ports.ClientUrl);
        async Task PutAsync(IEnumerable<(string Name, byte[] Value)> pairs, long lease = 0)
        {
            IEnumerable<RequestOp> puts = pairs.Select(pair => new RequestOp
            {
                RequestPut = new() { Key = ByteString.CopyFromUtf8(Folder + pair.Name), Value = ByteString.CopyFrom(pair.Value), Lease = lease },
            });
            _ = (await client.TxnAsync(new TxnRequest { Success = { puts } }, Patience.Long)).Value;
        }

        await PostAsync(http, "lease/grant", new { ID = Lease, TTL = 100_000 });
        foreach (int[] numbers in Enumerable.Range(0, 6000).Chunk(100))
        {
            await PutAsync(numbers.Select(static i => ($"small/{i}", Utf8($$"""{"host":"needle-{{i}}","password":"s{{i}}"}"""))), Lease);
        }

        for (int i = 0; i < 8; i++)
        {
            await PutAsync([($"long/{i}" + new string('\u0001', 1_400_000), Utf8("needle"))]);
        }

        foreach ((int version, (string name, Func<int, byte[]> valueOf)) in Enumerable.Range(1, 2).SelectMany(_ => Values, (one, other) => (one, other)))
        {
            await PutAsync([(name, valueOf(version))]);
        }
    }

    /// <summary>Returns the stranger, the user of one folder, and a token of root.</summary>
    public static async Task<(Visitor Stranger, Visitor User, string RootToken)> PrepareAsync(ServerNode node, HttpClient http)
    {
        await FillAsync(node, http);
        using HttpResponseMessage import = await http.PostAsync("/api/v1/import/app/run/", new ByteArrayContent(HttpCases.File));
        Visitor stranger = new("a stranger", null, null, import.Headers.GetValues("Etcd-Run").Single());
        await PostAsync(http, "auth/role/add", new { name = "app" });
        await PostAsync(http, "auth/role/grant", new { name = "app", perm = new { permType = "READWRITE", key = Utf8(Folder), range_end = Utf8("app0") } });
        foreach (string name in (string[])["root", "app"])
        {
            await PostAsync(http, "auth/user/add", new { name, password = Password });
            await PostAsync(http, "auth/user/grant", new { user = name, role = name });
        }

        await PostAsync(http, "auth/enable", new { });
        return (stranger, await SignInAgainAsync(http, stranger with { Name = "a user" }), await SignInAsync(http, "root"));
    }

    /// <summary>Returns the user with a token and a session of its own.</summary>
    public static async Task<Visitor> SignInAgainAsync(HttpClient http, Visitor user) =>
        user with { Token = await SignInAsync(http, "app"), Cookie = await OpenPagesAsync(http) };

    public static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);

    private static async Task<string> SignInAsync(HttpClient http, string name) =>
        (await PostAsync(http, "auth/authenticate", new { name, password = Password })).GetProperty("token").GetString()!;

    private static async Task<string> OpenPagesAsync(HttpClient http)
    {
        using HttpRequestMessage request = new(HttpMethod.Post, "/ui/login")
        {
            Content = new FormUrlEncodedContent([new("name", "app"), new("password", Password)]),
            Headers = { { "Origin", http.BaseAddress!.GetLeftPart(UriPartial.Authority) } },
        };
        using HttpResponseMessage response = await http.SendAsync(request);
        return string.Join("; ", response.Headers.GetValues("Set-Cookie").Select(static cookie => cookie.Split(';')[0]));
    }

    private static async Task<JsonElement> PostAsync(HttpClient http, string path, object body)
    {
        using HttpResponseMessage response = await http.PostAsJsonAsync("/v3/" + path, body, JsonSerializerOptions.Default);
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{path}: {text}");
        return JsonElement.Parse(text);
    }
}
