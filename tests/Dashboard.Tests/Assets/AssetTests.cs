using System.Text.RegularExpressions;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using WebEtcd.Dashboard.Assets;
using WebEtcd.Dashboard.Controls;

namespace WebEtcd.Dashboard.Tests.Assets;

public sealed partial class AssetTests
{
    private static readonly IReadOnlyDictionary<string, byte[]> Files = AssetFiles.Read();
    private readonly AssetStore _store = new();

    [Fact]
    public void The_framework_script_is_extracted_and_served_with_our_own_files()
    {
        Asset script = _store.All.Single(asset => asset.Path == "_framework/blazor.web.js");
        Assert.Contains("_blazor", System.Text.Encoding.UTF8.GetString(script.Content), StringComparison.Ordinal);
        Assert.StartsWith("js/head.js?v=", _store.Link("js/head.js"), StringComparison.Ordinal);
        Assert.True(script.Brotli!.Length < script.Content.Length / 2);
    }

    [Fact]
    public void An_idle_page_gets_three_pings_before_it_gives_its_node_up()
    {
        // The options are those of Blazor's own hub, whose type is not public.
        Type hub = typeof(Microsoft.AspNetCore.Components.Server.CircuitOptions).Assembly.GetTypes().Single(type => type.IsSubclassOf(typeof(Hub)));
        using ServiceProvider services = new ServiceCollection().AddLogging().AddDashboard().BuildServiceProvider();
        var options = (IOptions<HubOptions>)services.GetRequiredService(typeof(IOptions<>).MakeGenericType(typeof(HubOptions<>).MakeGenericType(hub)));
        string timeoutMs = System.Text.Encoding.UTF8.GetString(Files["js/start.js"]).Split("withServerTimeout(")[1].Split(')')[0];
        Assert.True(3 * options.Value.KeepAliveInterval!.Value.TotalMilliseconds < int.Parse(timeoutMs, System.Globalization.CultureInfo.InvariantCulture));
    }

    [Fact]
    public void The_error_names_a_missing_file()
    {
        InvalidOperationException error = Assert.Throws<InvalidOperationException>(() => _store.Link("css/none.css"));
        Assert.Contains("css/none.css", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_bundle_has_its_parts_in_order_and_they_are_not_served_alone()
    {
        string styles = System.Text.Encoding.UTF8.GetString(_store.All.Single(asset => asset.Path == "css/page.css").Content);
        int[] places = [.. AssetBundle.Styles.Parts.Select(part => styles.IndexOf(Text(part), StringComparison.Ordinal))];
        Assert.DoesNotContain(-1, places);
        Assert.Equal(places.Order(), places);
        Assert.Throws<InvalidOperationException>(() => _store.Link("css/tokens.css"));
    }

    [Fact]
    public void Every_style_and_script_is_served()
    {
        HashSet<string> sent = [.. _store.All.Select(asset => asset.Path), .. AssetBundle.All.SelectMany(bundle => bundle.Parts)];
        Assert.All(Files.Keys, file => Assert.Contains(file, sent));
    }

    /// <summary>A member's name changes its colour with its role. On a disc that still fades from the last role, it cannot be read.</summary>
    [Fact]
    public void The_disc_of_a_member_changes_its_colour_together_with_its_name()
    {
        string[] rules = [.. Text("css/pages/cluster.css").Split('}').Where(rule => rule.Contains(".node__disc", StringComparison.Ordinal))];
        Assert.NotEmpty(rules);
        Assert.DoesNotContain(rules, rule => rule.Contains("transition", StringComparison.Ordinal));
    }

    [Fact]
    public void The_error_names_a_missing_part()
    {
        InvalidOperationException error = Assert.Throws<InvalidOperationException>(() => AssetBundle.Scripts.Join(new Dictionary<string, byte[]>()));
        Assert.Contains(AssetBundle.Scripts.Parts[0], error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Only_the_token_sheet_has_colours()
    {
        foreach (string sheet in AssetBundle.Styles.Parts.Except(["css/tokens.css"]))
        {
            Assert.DoesNotMatch(HexColour(), Text(sheet));
        }
    }

    [Fact]
    public void The_token_sheet_defines_every_variable_that_is_used()
    {
        string tokens = Text("css/tokens.css");
        foreach (string sheet in AssetBundle.Styles.Parts)
        {
            foreach (Match use in Use().Matches(Text(sheet)))
            {
                Assert.True(tokens.Contains($"  {use.Groups[1].Value}:", StringComparison.Ordinal), $"{sheet} uses {use.Groups[1].Value}, which no token has");
            }
        }
    }

    private static string Text(string path) => System.Text.Encoding.UTF8.GetString(Files[path]);

    [GeneratedRegex(@":[^;{]*#[0-9a-fA-F]{3,8}\b")]
    private static partial Regex HexColour();

    [GeneratedRegex(@"var\((--[a-z0-9-]+)\)")]
    private static partial Regex Use();
}
