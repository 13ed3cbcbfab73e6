using WebEtcd.SystemTests.FlagEffects;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Gateway;

/// <summary>A proxy may replace the header, and the guard of the client port would then refuse the forms of these pages.</summary>
public sealed class ReferrerPolicyTests : FlagTest
{
    private const string Element = """<meta name="referrer" content="same-origin" />""";

    [Fact]
    public async Task The_dashboard_has_the_policy_in_its_markup()
    {
        ClusterMember node = await StartNodeAsync();
        AssertHas(Element, (await node.GetAsync("/ui/keys")).Text);
    }

    [Fact]
    public async Task The_sign_in_page_has_the_policy_in_its_markup()
    {
        ClusterMember node = await StartNodeAsync($"--root-password-file={WriteRootPassword()}");
        await AwaitAuthenticationAsync(node);

        string page = (await node.GetAsync("/ui/login")).Text;

        AssertHas("sign-in__form", page);
        AssertHas(Element, page);
    }
}
