using WebEtcd.Node.Hosting;

namespace WebEtcd.Node.Tests.Hosting;

public sealed class LateBindingsTests
{
    [Fact]
    public void The_check_names_each_part_that_is_not_bound()
    {
        var bindings = new LateBindings();
        Late<Uri> url = bindings.Declare<Uri>();
        bindings.Declare<Version>().Bind(new Version());
        bool isConnected = false;
        bindings.Expect("the storage", () => isConnected);
        Assert.EndsWith(": Uri, the storage.", Assert.Throws<InvalidOperationException>(bindings.RequireAll).Message, StringComparison.Ordinal);
        Assert.Throws<InvalidOperationException>(() => url.Value);

        url.Bind(new Uri("http://localhost"));
        isConnected = true;

        bindings.RequireAll();
        Assert.Throws<InvalidOperationException>(() => url.Bind(url.Value));
    }
}
