name: tutorial
