namespace WebEtcd.Dashboard.Navigation;

/// <summary>The address of a page that shows more than the browser's address says. Not thread-safe.</summary>
public sealed class OwnAddress
{
    public event Action? Changed;

    /// <summary>Empty if no address can open what the page shows; null if the browser's address does.</summary>
    public string? Address
    {
        get;
        set
        {
            if (value != field)
            {
                field = value;
                Changed?.Invoke();
            }
        }
    }
}
