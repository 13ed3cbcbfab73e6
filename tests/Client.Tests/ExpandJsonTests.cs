using System.Text;
using Google.Protobuf;
using Microsoft.Extensions.Configuration;
using WebEtcd.Client.Tests.Fakes;
using WebEtcd.Extensions.Configuration;
using WebEtcd.Shared.Protos;
using WebEtcd.Testing;

namespace WebEtcd.Client.Tests;

public sealed class ExpandJsonTests
{
    [Theory]
    [InlineData("""{"Origins":"[]","Tenants":{"a":{},"b":{"Limit":1}}}""")]
    [InlineData("{}")]
    [InlineData("""[[{}], {}, null, "", "null", [null]]""")]
    [InlineData("""{"None": null, "On": true, "Rate": 1.50, "": {"": 1}, "a:b": "Köln \" \u00e4"}""")]
    [InlineData("/* null */ {\"Hosts\": [\"a\", /* null */ null,], // the hosts\n} // the end")]
    public async Task A_value_gives_the_settings_that_it_gives_in_a_file(string json)
    {
        using MemoryStream file = new(Encoding.UTF8.GetBytes($"{{\"Shop\": {json}\n}}"));
        using var ofFile = (ConfigurationRoot)new ConfigurationBuilder().AddJsonStream(file).Build();

        Assert.Equal(ofFile.AsEnumerable(), await LoadAsync(json));
    }

    [Theory]
    [InlineData("[]", "Shop")]
    [InlineData("[1, [[]], 2]", "Shop:1:0")]
    [InlineData("{\"Köln\": [ /* ] */ // [\n ]}", "Shop:Köln")]
    [InlineData("""{"Hosts": "a", "Hosts": []}""", "Shop:Hosts")]
    public async Task An_empty_list_is_a_setting_with_the_value_null(string json, string name) =>
        Assert.Null(Assert.Single(await LoadAsync(json), setting => setting.Key == name).Value);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Records_and_classes_with_empty_lists_are_bound(bool isGenerated)
    {
        const string Json = """
            {
              "Main": {"Port": 1, "Hosts": [], "Tags": []},
              "Routes": [{"Port": 2, "Hosts": []}, {"Port": 3, "Hosts": ["a"]}],
              "Named": {"a": {"Port": 4, "Tags": []}},
              "Unset": [], "Empty": [], "Filled": []
            }
            """;
        using var root = (ConfigurationRoot)new ConfigurationBuilder().AddInMemoryCollection(await LoadAsync(Json)).Build();
        IConfigurationSection section = root.GetSection("Shop");

        // The source generator replaces calls, but no delegates.
        Func<IConfiguration, Shop?> bindByReflection = ConfigurationBinder.Get<Shop>;
        Shop shop = (isGenerated ? section.Get<Shop>() : bindByReflection(section))!;

        Assert.Contains(typeof(Shop).Assembly.GetTypes(), type => type.Name.EndsWith("BindingExtensions", StringComparison.Ordinal));
        Assert.Equal(new Route(1), shop.Main);
        Assert.Equal([2, 3], shop.Routes.Select(route => route.Port));
        Assert.Equal(new Route(4), shop.Named["a"]);
        Assert.Null(shop.Unset);
        Assert.Empty(shop.Empty);
        Assert.Equal(["initial"], shop.Filled);
        Assert.False(section.GetSection("Unset").Exists());
    }

    [Theory]
    [InlineData("""{"Limit": 1, "Limit": 2}""", "Shop:Limit=2")]
    [InlineData("""{"Limit": 1, "limit": 2, "Origins": []}""", "Shop:Limit=2")]
    [InlineData("""{"Limit": 1, "Limit": null, "On": true}""", "Shop:On=True")]
    [InlineData("""{"Db:Host": "a", "Db": {"Host": "b", "Port": 1}}""", "Shop:Db:Host=b Shop:Db:Port=1")]
    [InlineData("""{"Db": {"Host": "a", "Port": 1}, "Db": {"Host": "b"}}""", "Shop:Db:Host=b Shop:Db:Port=1")]
    [InlineData("""["a", {"//": "one", "//": "two"}]""", "Shop:0=a Shop:1://=two")]
    public async Task The_last_value_of_a_repeated_setting_counts(string json, string settings) =>
        Assert.Equal(settings, TextOf(await LoadAsync(json)));

    [Fact]
    public async Task A_list_parameter_without_a_default_gets_null_for_an_empty_list()
    {
        const string Json = """{"Empty": {"Port": 1, "Hosts": []}, "Filled": {"Port": 2, "Hosts": ["a"]}}""";
        using var root = (ConfigurationRoot)new ConfigurationBuilder().AddInMemoryCollection(await LoadAsync(Json)).Build();
        Func<IConfiguration, StrictRoute?> bind = ConfigurationBinder.Get<StrictRoute>;

        Assert.Null(bind(root.GetSection("Shop:Empty"))!.Hosts);
        Assert.Equal("a", Assert.Single(bind(root.GetSection("Shop:Filled"))!.Hosts));
    }

    [Fact]
    public async Task A_value_may_be_as_deep_as_a_file()
    {
        const int Depth = 64;
        string json = new string('[', Depth) + "null, 7" + new string(']', Depth);

        Assert.Equal($"Shop{string.Concat(Enumerable.Repeat(":0", Depth - 1))}:1=7", TextOf(await LoadAsync(json)));
    }

    [Theory]
    [InlineData("1.50")]
    [InlineData("null")]
    [InlineData("\"quoted\"")]
    [InlineData("""[1], "Other": 2""")]
    [InlineData("""{"a": 1, "a": 2, "b": "\ud800"}""")]
    public async Task Another_value_stays_text(string value) => Assert.Equal($"Shop={value}", TextOf(await LoadAsync(value)));

    private static string TextOf(KeyValuePair<string, string?>[] settings) => string.Join(
        ' ', settings.Where(pair => pair.Value is not null).Select(pair => $"{pair.Key}={pair.Value}").Order(StringComparer.Ordinal));

    private static async Task<KeyValuePair<string, string?>[]> LoadAsync(string value)
    {
        await using ScriptedMember member = await ScriptedMember.StartAsync();
        KeyValue entry = new() { Key = ByteString.CopyFromUtf8("c/Shop"), Value = ByteString.CopyFromUtf8(value), ModRevision = 2 };
        member.Answer("Range", new RangeResponse { Header = ScriptedMember.At(2), Kvs = { entry } });
        member.AnswerWatch(2);
        EtcdConfigurationSource source = new() { Prefix = "c", ExpandJson = true, StartTimeout = Patience.Long };
        source.Client.Endpoints = member.Address;
        using var configuration = (ConfigurationRoot)new ConfigurationBuilder().Add(source).Build();
        return [.. configuration.AsEnumerable()];
    }

    internal sealed record Route(int Port, string[]? Hosts = null, List<string>? Tags = null);

    internal sealed record StrictRoute(int Port, string[] Hosts);

    internal sealed class Shop
    {
        public Route? Main { get; set; }

        public List<Route> Routes { get; set; } = [];

        public Dictionary<string, Route> Named { get; set; } = [];

        public string[]? Unset { get; set; }

        public string[] Empty { get; set; } = [];

        public List<string> Filled { get; set; } = ["initial"];
    }
}
